using System.Collections.Immutable;

namespace Ordo.StateMachine;

/// <summary>A topic that was captured for a snapshot.</summary>
internal sealed class TopicSnapshotPart(Topic topic) : ISnapshotPart
{
    private readonly TopicRow _row = topic.Row;
    private readonly ulong _seed = topic.HashSeed;
    private readonly MessageLogRow _messages = topic.Messages.Row;
    private readonly ConsumerState[] _consumers = [.. topic.Consumers.Values];
    private readonly ImmutableSortedSet<SkippedMessageRow> _skippedMessages = topic.SkippedMessages.Rows;
    private readonly CheckpointRow[] _checkpoints = [.. topic.Checkpoints];

    public void WriteTo(StateSnapshotWriter writer)
    {
        writer.WriteRecord(_row);
        writer.WriteRecord(_messages, _seed);
        writer.WriteRecords(_consumers, _seed);
        writer.WriteRecords(_skippedMessages, _seed);
        writer.WriteRecords(_checkpoints, _seed);
    }
}
