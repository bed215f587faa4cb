using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 20: a message stays until a limit lets it go and, if there are checkpoints, the older of the last two
/// covers it.
/// </summary>
/// <remarks>So whoever loads a checkpoint finds all messages behind it.</remarks>
internal sealed class HistoryKept
{
    private readonly HashSet<ulong> _limited = [];
    private readonly Dictionary<ulong, (long Older, long Newer)> _checkpoints = [];

    /// <summary>A command on a topic took effect, which then stands like this.</summary>
    public void Executed(Execution execution, TopicView topic)
    {
        if (
            execution.Envelope.Command is SealCheckpointCommand seal
            && execution.Result is { Status: CommandStatus.Ok, Repeated: false }
        )
        {
            var newer = _checkpoints.GetValueOrDefault(topic.Id).Newer;
            _checkpoints[topic.Id] = (newer == 0 ? seal.Offset : newer, seal.Offset);
        }

        if (topic.Limits != default)
        {
            _limited.Add(topic.Id);
        }

        var mayGoUpTo =
            _checkpoints.TryGetValue(topic.Id, out var last) ? last.Older
            : _limited.Contains(topic.Id) ? topic.Last
            : 0;
        if (topic.First - 1 > mayGoUpTo)
        {
            throw new Violation(
                nameof(HistoryKept),
                $"{topic.Name} has let go messages up to {topic.First - 1} at position {execution.Position}, only those up to {mayGoUpTo} may go"
            );
        }
    }

    /// <summary>
    /// A reader was told that the history is gone: so it must be by now, and all behind the checkpoint is there.
    /// </summary>
    public static void ToldGone(TopicPlace from, TopicPage page, TopicView? now)
    {
        var isGone =
            now is null
            || now.Id != page.Topic
            || (from.Topic != 0 && from.Topic != page.Topic)
            || from.Next < now.First;
        if (!isGone || (page.Checkpoint > 0 && page.Next.Next != page.Checkpoint + 1))
        {
            throw new Violation(
                nameof(HistoryKept),
                $"a reader at {from} was told that the history is gone, and sent to {page.Next} behind checkpoint {page.Checkpoint}; the topic is {now}"
            );
        }
    }
}
