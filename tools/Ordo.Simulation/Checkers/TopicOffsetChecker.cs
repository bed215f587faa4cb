using System.Text;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 19: the messages of a topic get the offsets 1, 2, 3 … from its creation to its removal, each message
/// once.
/// </summary>
/// <remarks>
/// No two publications say the same, so that a text that is there twice was applied twice, whatever made that so.
/// </remarks>
internal sealed class TopicOffsetChecker
{
    private readonly Dictionary<string, List<string>> _messagesByTopicName = [];
    private readonly Dictionary<ulong, List<string>> _messagesByTopicId = [];
    private readonly Dictionary<ulong, ulong> _creationPositionsByTopicId = [];
    private readonly Dictionary<string, CommandExecution> _executionsByMessage = [];

    public static string DecodeMessageText(ReadOnlyMemory<byte> data) => Encoding.ASCII.GetString(data.Span);

    /// <summary>The message that got an offset in one life of a topic; null when none did.</summary>
    public string? FindMessage(ulong topicId, long offset) =>
        _messagesByTopicId.TryGetValue(topicId, out var messages) && offset >= 1 && offset <= messages.Count
            ? messages[(int)offset - 1]
            : null;

    /// <summary>The log position at which a topic was created, or 0. The IDs themselves have no order.</summary>
    public ulong GetTopicCreationPosition(ulong topicId) => _creationPositionsByTopicId.GetValueOrDefault(topicId);

    /// <summary>A command took effect.</summary>
    public void OnCommandApplied(CommandExecution execution)
    {
        if (execution.Result is not { Status: CommandStatus.Ok, IsReplayed: false })
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case SetTopicCommand set when !execution.Result.AlreadyExisted:
                OnTopicCreated(set.TopicName, execution);
                break;
            case RemoveTopicCommand remove:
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

    /// <summary>A publication is answered: gives the execution that it must be the answer of.</summary>
    public CommandExecution CheckPublishResponse(PublishCommand publish, in CommandResult result)
    {
        var execution = _executionsByMessage.GetValueOrDefault(DecodeMessageText(publish.Messages[0].Data));
        return
            execution is not null
            && execution.Result.FirstIdOrOffset == result.FirstIdOrOffset
            && execution.Result.LastIdOrOffset == result.LastIdOrOffset
            ? execution
            : throw CreateViolation(
                $"a client was told {result.FirstIdOrOffset}..{result.LastIdOrOffset} of {publish.TopicName}, which its messages did not get"
            );
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(TopicOffsetChecker), description);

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
            result.FirstIdOrOffset != messages.Count + 1
            || result.LastIdOrOffset != messages.Count + publish.Messages.Count
        )
        {
            throw CreateViolation(
                $"{publish.TopicName} gave {result.FirstIdOrOffset}..{result.LastIdOrOffset} at position {execution.Position}, {messages.Count} was the last offset before"
            );
        }

        foreach (var message in publish.Messages)
        {
            var text = DecodeMessageText(message.Data);
            if (!_executionsByMessage.TryAdd(text, execution))
            {
                throw CreateViolation(
                    $"message {text} took effect at position {_executionsByMessage[text].Position} and again at {execution.Position}"
                );
            }

            messages.Add(text);
        }
    }
}
