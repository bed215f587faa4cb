using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The topics that were captured for a snapshot, in name order. The topic records are copies. The data of messages,
/// idempotency keys and checkpoints is immutable, so the snapshot shares it with the live state.
/// </summary>
internal sealed class TopicsSnapshotPart(List<TopicsSnapshotPart.TopicSnapshotEntry> rows) : ISnapshotPart
{
    private readonly ByteWriter _scratch = new();

    /// <summary>Writes each topic, followed by its records.</summary>
    public void WriteTo(StateSnapshotWriter writer)
    {
        foreach (var row in rows)
        {
            writer.WriteRecord(row.Topic);
            row.Messages.WriteTo(writer, row.HashSeed);
            row.IdempotencyKeys.WriteTo(writer, row.HashSeed);
            foreach (var consumer in row.Consumers)
            {
                consumer.WriteRecord(_scratch);
                writer.WriteRecord(_scratch.WrittenSpan, row.HashSeed);
            }

            foreach (var (offset, owner) in row.OwnersBySkippedOffset)
            {
                WriteSkippedOffset(_scratch, offset, owner);
                writer.WriteRecord(_scratch.WrittenSpan, row.HashSeed);
            }

            foreach (var (checkpoint, parts) in row.Checkpoints)
            {
                WriteCheckpoint(writer, row.HashSeed, checkpoint, parts);
            }
        }
    }

    public static void WriteSkippedOffset(ByteWriter writer, long offset, ulong owner)
    {
        writer.Clear();
        writer.WriteByte((byte)TopicRecordKind.SkippedMessage);
        writer.WriteUInt64((ulong)offset);
        if (owner != 0)
        {
            writer.WriteVarUInt64(owner);
        }
    }

    public static void WriteCheckpointSeal(ByteWriter writer, Checkpoint checkpoint)
    {
        writer.Clear();
        writer.WriteByte((byte)TopicRecordKind.CheckpointSeal);
        writer.WriteUInt64(checkpoint.UploadId);
        writer.WriteUInt64((ulong)checkpoint.LastCoveredOffset);
    }

    private void WriteCheckpoint(StateSnapshotWriter writer, ulong seed, Checkpoint checkpoint, byte[][] parts)
    {
        foreach (var part in parts)
        {
            writer.WriteRecord(part, seed);
        }

        if (checkpoint.LastCoveredOffset > 0)
        {
            WriteCheckpointSeal(_scratch, checkpoint);
            writer.WriteRecord(_scratch.WrittenSpan, seed);
        }
    }

    /// <summary>
    /// The captured records of one topic. A checkpoint that is still being uploaded comes after the complete
    /// checkpoints.
    /// </summary>
    internal sealed record TopicSnapshotEntry(
        TopicRow Topic,
        ulong HashSeed,
        RecordLog.RecordLogSnapshot Messages,
        IdempotencyKeyTable.Snapshot IdempotencyKeys,
        ConsumerState[] Consumers,
        KeyValuePair<long, ulong>[] OwnersBySkippedOffset,
        (Checkpoint, byte[][])[] Checkpoints
    )
    {
        public static TopicSnapshotEntry FromTopic(Topic topic) =>
            new(
                topic.Row,
                topic.HashSeed,
                topic.Messages.CaptureSnapshot(),
                topic.IdempotencyKeys?.CaptureSnapshot() ?? default,
                [.. topic.Consumers.Values],
                [.. topic.OwnersBySkippedOffset],
                [
                    .. topic
                        .Checkpoints.Append(topic.UploadingCheckpoint)
                        .OfType<Checkpoint>()
                        .Select(checkpoint => (checkpoint, checkpoint.PartRecords.ToArray())),
                ]
            );
    }
}
