using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Cli.Backups.Format4;

/// <summary>Removes from the topics what only replicas used, and describes each change for the operator.</summary>
internal sealed class TopicConverter
{
    private const string AuditTopicName = "__audit";
    private const int MinAuditRetentionDays = 4020;
    private const ulong MinAuditRetentionMs = MinAuditRetentionDays * TimeSpan.MillisecondsPerDay;

    private readonly List<OldTopic> _topics = [];

    public static string ReadName(ref ByteReader topic) => Encoding.ASCII.GetString(topic.ReadBytes(topic.ReadByte()));

    public StateRecord? ConvertOrDrop(StateRecord record)
    {
        if (record.Type == RecordType.Topic)
        {
            return ConvertTopic(record);
        }

        Backup.RequireIntact(_topics.Count > 0);
        if (record.Type == RecordType.SkippedMessage)
        {
            _topics[^1].SkippedOffsets.Add(record.ReadFields().ReadUInt64());
            return null;
        }

        if (record.Type == RecordType.Checkpoint)
        {
            _topics[^1].Checkpoints.Add(DescribeCheckpoint(record));
            return null;
        }

        return record;
    }

    /// <inheritdoc cref="ConvertedBackup.Changes"/>
    public List<string> DescribeChanges() => [.. _topics.SelectMany(DescribeChanges)];

    private static IEnumerable<string> DescribeChanges(OldTopic topic)
    {
        if (topic.HasShortAuditRetention)
        {
            yield return $"The audit log keeps its records for {MinAuditRetentionDays}d, which is now the minimum, "
                + $"instead of {FormatAge(topic.MaxAgeMs)}.";
        }

        if (topic.RequiresCheckpoint)
        {
            var limits = string.Join(", ", ListLimits(topic));
            yield return $"The topic '{topic.Name}' loses the setting requireCheckpoint, which only replicas used."
                + (limits.Length == 0 ? "" : $" To keep its messages, it also loses its limits ({limits}).");
        }

        foreach (var checkpoint in topic.Checkpoints)
        {
            yield return $"The topic '{topic.Name}' loses {checkpoint}.";
        }

        if (topic.SkippedOffsets.Count > 0)
        {
            yield return $"The topic '{topic.Name}' no longer marks the messages at these offsets as skipped: "
                + $"{string.Join(", ", topic.SkippedOffsets)}.";
        }
    }

    private static IEnumerable<string> ListLimits(OldTopic topic)
    {
        if (topic.MaxMessages > 0)
        {
            yield return $"maxMessages {topic.MaxMessages}";
        }

        if (topic.MaxBytes > 0)
        {
            yield return $"maxBytes {topic.MaxBytes}";
        }

        if (topic.MaxAgeMs > 0)
        {
            yield return $"maxAge {FormatAge(topic.MaxAgeMs)}";
        }
    }

    private static string FormatAge(ulong milliseconds) =>
        SettingText.FormatDuration(TimeSpan.FromMilliseconds((long)milliseconds));

    private static string DescribeCheckpoint(StateRecord checkpoint)
    {
        var fields = checkpoint.ReadFields();
        fields.ReadVarUInt64(); // The ID.
        fields.ReadUInt64(); // The ID of the upload.
        fields.ReadVarUInt64(); // The number of parts.
        var (bytes, offset) = (fields.ReadVarUInt64(), fields.ReadVarInt64());
        return offset == 0
            ? $"a replica's unfinished checkpoint ({bytes} bytes)"
            : $"a replica's checkpoint at offset {offset} ({bytes} bytes)";
    }

    private StateRecord ConvertTopic(StateRecord record)
    {
        var fields = record.ReadFields();
        var name = ReadName(ref fields);
        fields.ReadUInt64(); // The ID.
        fields.ReadUInt64(); // The retention of keys.
        var start = fields.Position;
        var topic = new OldTopic(
            name,
            fields.ReadUInt64(),
            fields.ReadUInt64(),
            fields.ReadUInt64(),
            fields.ReadBool()
        );
        Backup.RequireIntact(!fields.HasFailed && topic.MaxAgeMs <= (ulong)TimeSpan.MaxValue.TotalMilliseconds);
        _topics.Add(topic);

        // The limits of a replica's topic trimmed only the messages that a checkpoint covered. On their own, they
        // would delete messages that exist nowhere else.
        var retained = topic.RequiresCheckpoint ? topic with { MaxMessages = 0, MaxBytes = 0, MaxAgeMs = 0 } : topic;
        var limits = new ByteWriter();
        limits.WriteUInt64(retained.MaxMessages);
        limits.WriteUInt64(retained.MaxBytes);
        limits.WriteUInt64(topic.HasShortAuditRetention ? MinAuditRetentionMs : retained.MaxAgeMs);
        return record.ReplaceFields(start, fields.Position, limits.WrittenSpan);
    }

    /// <summary>A topic of the original. A limit of 0 means that there is none.</summary>
    private sealed record OldTopic(
        string Name,
        ulong MaxMessages,
        ulong MaxBytes,
        ulong MaxAgeMs,
        bool RequiresCheckpoint
    )
    {
        public List<string> Checkpoints { get; } = [];

        public List<ulong> SkippedOffsets { get; } = [];

        public bool HasShortAuditRetention => Name == AuditTopicName && MaxAgeMs is > 0 and < MinAuditRetentionMs;
    }
}
