using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The topics at one position, by name. Rows are copies; messages, keys and checkpoints are shared.</summary>
internal sealed class TopicsImage(List<TopicsImage.Row> rows) : IImagePart
{
    private readonly ByteWriter _scratch = new();

    public RecordKind Kind => RecordKind.Topic;

    /// <summary>Writes each topic, and behind it all that belongs to it.</summary>
    public void WriteTo(ImageWriter writer)
    {
        foreach (var row in rows)
        {
            writer.Record(row.Topic);
            row.Messages.WriteTo(writer, row.Seed);
            row.Keys.WriteTo(writer, row.Seed);
            foreach (var (name, consumer) in row.Readers)
            {
                WriteReader(_scratch, name, consumer);
                writer.Record(_scratch.Written, row.Seed);
            }

            foreach (var offset in row.Skipped)
            {
                WriteSkipped(_scratch, offset);
                writer.Record(_scratch.Written, row.Seed);
            }

            foreach (var (checkpoint, parts) in row.Checkpoints)
            {
                Write(writer, row.Seed, checkpoint, parts);
            }
        }
    }

    public static void WriteReader(ByteWriter writer, string name, Consumer consumer)
    {
        writer.Clear();
        writer.Byte((byte)RecordKind.TopicReader);
        writer.Text(name);
        writer.UInt64((ulong)consumer.Next);
        writer.Var(consumer.Owner);
    }

    public static void WriteSkipped(ByteWriter writer, long offset)
    {
        writer.Clear();
        writer.Byte((byte)RecordKind.SkippedMessage);
        writer.UInt64((ulong)offset);
    }

    public static void WriteSeal(ByteWriter writer, Checkpoint checkpoint)
    {
        writer.Clear();
        writer.Byte((byte)RecordKind.CheckpointSeal);
        writer.UInt64(checkpoint.Upload);
        writer.UInt64((ulong)checkpoint.Offset);
    }

    private void Write(ImageWriter writer, ulong seed, Checkpoint checkpoint, byte[][] parts)
    {
        foreach (var part in parts)
        {
            writer.Record(part, seed);
        }

        if (checkpoint.Offset > 0)
        {
            WriteSeal(_scratch, checkpoint);
            writer.Record(_scratch.Written, seed);
        }
    }

    /// <summary>One topic; the checkpoint that is not sealed comes last.</summary>
    internal sealed record Row(
        TopicRow Topic,
        ulong Seed,
        RecordLog.Range Messages,
        KeyQueue.Range Keys,
        KeyValuePair<string, Consumer>[] Readers,
        long[] Skipped,
        (Checkpoint, byte[][])[] Checkpoints
    )
    {
        public static Row Of(Topic topic) =>
            new(
                topic.Row,
                topic.Seed,
                topic.Messages.Capture(),
                topic.Keys?.Capture() ?? default,
                [.. topic.Readers],
                [.. topic.Skipped],
                [
                    .. topic
                        .Checkpoints.Append(topic.Upload)
                        .OfType<Checkpoint>()
                        .Select(each => (each, each.Records.ToArray())),
                ]
            );
    }
}
