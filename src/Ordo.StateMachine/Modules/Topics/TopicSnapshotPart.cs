using System;
using System.Collections.Immutable;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// A topic that was captured for a snapshot. The data of messages and checkpoints is immutable, so
/// the snapshot shares it with the live state.
/// </summary>
internal sealed class TopicSnapshotPart(Topic topic) : ISnapshotPart
{
    private readonly TopicRow _row = topic.Row;
    private readonly ulong _seed = topic.HashSeed;
    private readonly RecordLog.RecordLogSnapshot _messages = topic.Messages.CaptureSnapshot();
    private readonly ConsumerState[] _consumers = [.. topic.Consumers.Values];
    private readonly ImmutableSortedSet<SkippedMessageRow> _skippedMessages = topic.SkippedMessages.Rows;

    /// <summary>The complete checkpoints, followed by the one that is being uploaded.</summary>
    private readonly (byte[][] Parts, CheckpointSealRow? Seal)[] _checkpoints =
    [
        .. topic
            .Checkpoints.Append(topic.UploadingCheckpoint)
            .OfType<Checkpoint>()
            .Select(static checkpoint => (checkpoint.PartRecords.ToArray(), checkpoint.SealRow)),
    ];

    public void WriteTo(StateSnapshotWriter writer)
    {
        writer.WriteRecord(_row);
        _messages.WriteTo(writer, _seed);
        writer.WriteRecords(_consumers, _seed);
        writer.WriteRecords(_skippedMessages, _seed);
        foreach (var (parts, seal) in _checkpoints)
        {
            Array.ForEach(parts, part => writer.WriteRecord(part, _seed));
            if (seal is { } row)
            {
                writer.WriteRecord(row, _seed);
            }
        }
    }
}
