using System.Text;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 19: the messages of a topic get the offsets 1, 2, 3 … from its creation to its removal, each message once.
/// </summary>
/// <remarks>
/// No two publications say the same, so that a text that is there twice was applied twice, whatever made that so.
/// </remarks>
internal sealed class OffsetsInOrder
{
    private readonly Dictionary<string, List<string>> _topics = [];
    private readonly Dictionary<ulong, List<string>> _byId = [];
    private readonly Dictionary<ulong, ulong> _createdAt = [];
    private readonly Dictionary<string, Execution> _published = [];

    public static string TextOf(ReadOnlyMemory<byte> data) => Encoding.ASCII.GetString(data.Span);

    /// <summary>The message that got an offset in one life of a topic; null when none did.</summary>
    public string? At(ulong topic, long offset) =>
        _byId.TryGetValue(topic, out var messages) && offset >= 1 && offset <= messages.Count
            ? messages[(int)offset - 1]
            : null;

    /// <summary>The log position at which a topic was created, or 0. The IDs themselves have no order.</summary>
    public ulong CreatedAt(ulong topic) => _createdAt.GetValueOrDefault(topic);

    /// <summary>A command took effect.</summary>
    public void Executed(Execution execution)
    {
        if (execution.Result is not { Status: CommandStatus.Ok, Repeated: false })
        {
            return;
        }

        switch (execution.Envelope.Command)
        {
            case SetTopicCommand set when !execution.Result.Existed:
                Created(set.Topic, execution);
                break;
            case RemoveTopicCommand remove:
                _topics.Remove(remove.Topic);
                break;
            case PublishCommand publish:
                Published(
                    _topics.GetValueOrDefault(publish.Topic) ?? Created(publish.Topic, execution),
                    publish,
                    execution
                );
                break;
        }
    }

    /// <summary>A publication is answered: gives the execution that it must be the answer of.</summary>
    public Execution Told(PublishCommand publish, in CommandResult result)
    {
        var execution = _published.GetValueOrDefault(TextOf(publish.Messages[0].Data));
        return execution is not null && execution.Result.First == result.First && execution.Result.Last == result.Last
            ? execution
            : throw Broken(
                $"a client was told {result.First}..{result.Last} of {publish.Topic}, which its messages did not get"
            );
    }

    private static Violation Broken(string what) => new(nameof(OffsetsInOrder), what);

    private List<string> Created(string name, Execution execution)
    {
        var id = TopicIds.Of(execution.Position, execution.Envelope.ClockMs);
        if (!_createdAt.TryAdd(id, execution.Position))
        {
            throw Broken($"{name} got the ID of the topic that was created at position {_createdAt[id]}");
        }

        return _topics[name] = _byId[id] = [];
    }

    private void Published(List<string> messages, PublishCommand publish, Execution execution)
    {
        var result = execution.Result;
        if (result.First != messages.Count + 1 || result.Last != messages.Count + publish.Messages.Count)
        {
            throw Broken(
                $"{publish.Topic} gave {result.First}..{result.Last} at position {execution.Position}, {messages.Count} was the last offset before"
            );
        }

        foreach (var message in publish.Messages)
        {
            var text = TextOf(message.Data);
            if (!_published.TryAdd(text, execution))
            {
                throw Broken(
                    $"message {text} took effect at position {_published[text].Position} and again at {execution.Position}"
                );
            }

            messages.Add(text);
        }
    }
}
