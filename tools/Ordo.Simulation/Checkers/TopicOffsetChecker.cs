using System.Text;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Checks that the messages of a topic get consecutive offsets from 1, and that each is stored once.</summary>
/// <remarks>Clients publish unique texts, so a text that appears twice was applied twice.</remarks>
internal sealed class TopicOffsetChecker
{
    private readonly Dictionary<string, List<string>> _messagesByTopicName = [];
    private readonly Dictionary<ulong, List<string>> _messagesByTopicId = [];
    private readonly Dictionary<ulong, ulong> _creationPositionsByTopicId = [];
    private readonly Dictionary<string, CommandExecution> _executionsByMessage = [];

    /// <summary>Whether any command about a topic has been applied.</summary>
    public bool HasSeenTopicCommand { get; private set; }

    public static string DecodeMessageText(ReadOnlyMemory<byte> data) => Encoding.ASCII.GetString(data.Span);

    /// <summary>Returns the message at an offset of a topic, or null if there is none.</summary>
    public string? FindMessage(ulong topicId, long offset) =>
        _messagesByTopicId.TryGetValue(topicId, out var messages) && offset >= 1 && offset <= messages.Count
            ? messages[(int)offset - 1]
            : null;

    /// <summary>
    /// Returns when a topic was created, for example 5 if the cluster's fifth command created it. Returns 0 for an
    /// unknown topic. Use the result to tell which of two topics is newer, because topic IDs are not ordered.
    /// </summary>
    public ulong GetTopicCreationPosition(ulong topicId) => _creationPositionsByTopicId.GetValueOrDefault(topicId);

    /// <summary>The offset that the next message of a topic gets.</summary>
    public long GetNextOffset(string topic) => (_messagesByTopicName.GetValueOrDefault(topic)?.Count ?? 0) + 1;

    public void OnCommandApplied(CommandExecution execution)
    {
        HasSeenTopicCommand |= execution.Envelope.Command is TopicCommand;
        CheckExpectedOffset(execution);
        if (execution.Result is not { Status: CommandStatus.Ok, IsReplayed: false })
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case CreateTopicCommand set when !execution.Result.GetPayload<CreatedTopic>().AlreadyExisted:
                OnTopicCreated(set.TopicName, execution);
                break;
            case DeleteTopicCommand remove:
                _messagesByTopicName.Remove(remove.TopicName);
                break;
            case PublishCommand publish:
                OnPublished(
                    _messagesByTopicName.GetValueOrDefault(publish.TopicName)
                        ?? OnTopicCreated(publish.TopicName, execution),
                    publish,
                    execution
                );
                break;
        }
    }

    /// <summary>
    /// Checks that a publish response reports the offsets that the messages really got. Returns the execution of the
    /// command that stored the messages.
    /// </summary>
    public CommandExecution CheckPublishResponse(PublishCommand publish, in CommandResult result)
    {
        var execution = _executionsByMessage.GetValueOrDefault(DecodeMessageText(publish.Messages[0].Data));
        return
            execution is not null
            && execution.Result.Offsets.FirstOffset == result.Offsets.FirstOffset
            && execution.Result.Offsets.LastOffset == result.Offsets.LastOffset
            ? execution
            : throw CreateViolation(
                $"a client received offsets {result.Offsets.FirstOffset}..{result.Offsets.LastOffset} of "
                    + $"{publish.TopicName}, which its messages did not get"
            );
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(TopicOffsetChecker), description);

    private void CheckExpectedOffset(CommandExecution execution)
    {
        if (execution is not { Envelope.Command: PublishCommand publish, Result: { IsReplayed: false } result })
        {
            return;
        }

        var next = GetNextOffset(publish.TopicName);
        var isMismatch = (publish.ExpectedOffset ?? next) != next;
        var isCorrect = result.Status switch
        {
            CommandStatus.Ok => !isMismatch,
            CommandStatus.OffsetMismatch => isMismatch && result.Payload == new NearestOffset(next),
            _ => true,
        };
        if (!isCorrect)
        {
            throw CreateViolation(
                $"{publish} got {result} at position {execution.Position}, but the next offset was {next}"
            );
        }
    }

    private List<string> OnTopicCreated(string name, CommandExecution execution)
    {
        var id = TopicIds.Create(execution.Position, execution.Envelope.WallClockMs);
        if (!_creationPositionsByTopicId.TryAdd(id, execution.Position))
        {
            throw CreateViolation(
                $"{name} got the ID of the topic that was created at position {_creationPositionsByTopicId[id]}"
            );
        }

        return _messagesByTopicName[name] = _messagesByTopicId[id] = [];
    }

    private void OnPublished(List<string> messages, PublishCommand publish, CommandExecution execution)
    {
        var result = execution.Result;
        if (
            result.Offsets.FirstOffset != messages.Count + 1
            || result.Offsets.LastOffset != messages.Count + publish.Messages.Count
        )
        {
            throw CreateViolation(
                $"{publish.TopicName} assigned {result.Offsets.FirstOffset}..{result.Offsets.LastOffset} at position "
                    + $"{execution.Position}, but the previous offset was {messages.Count}"
            );
        }

        foreach (var message in publish.Messages)
        {
            var text = DecodeMessageText(message.Data);
            if (!_executionsByMessage.TryAdd(text, execution))
            {
                throw CreateViolation(
                    $"message {text} took effect at position {_executionsByMessage[text].Position} and again at "
                        + $"{execution.Position}"
                );
            }

            messages.Add(text);
        }
    }
}
