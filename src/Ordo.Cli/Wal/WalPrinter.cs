using System.Text.RegularExpressions;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>
/// Prints what is found in a log: it knows what records, entries and commands mean, the forms decide how they look.
/// </summary>
internal abstract partial class WalPrinter
{
    public void Write(LogScanItem item)
    {
        switch (item)
        {
            case ScannedSegment segment:
                WriteSegment(segment);
                break;
            case ScannedRecord { Payload.IsEmpty: true } marker:
                WriteTailMarker(marker);
                break;
            case ScannedRecord record when LogRecord.TryRead(record.Payload) is { } content:
                WriteRecord(record, content);
                break;
            case ScannedRecord record:
                WriteUnknownRecord(record);
                break;
            case LogEndItem end:
                WriteLogEnd(end);
                break;
            case LogErrorItem problem:
                WriteCorruption(problem);
                break;
        }
    }

    protected abstract void WriteSegment(ScannedSegment segment);

    protected abstract void WriteRecord(ScannedRecord record, LogRecord content);

    /// <summary>An empty record, which says that the one before it was flushed.</summary>
    protected abstract void WriteTailMarker(ScannedRecord record);

    /// <summary>A whole record that makes no sense to this version.</summary>
    protected abstract void WriteUnknownRecord(ScannedRecord record);

    protected abstract void WriteLogEnd(LogEndItem end);

    /// <summary>The log is damaged from here on.</summary>
    protected abstract void WriteCorruption(LogErrorItem problem);

    /// <summary>
    /// The readable form of an entry's command; null when it has none, or one that makes no sense to this version.
    /// </summary>
    protected static CommandEnvelope? DecodeCommand(RaftEntry entry) =>
        entry.Kind == EntryKind.Command && CommandCodec.TryRead(entry.Command.Span, out var envelope) ? envelope : null;

    /// <summary>The kind of a command as a word, from its type: <c>create-sequence</c>.</summary>
    protected static string GetEntryKindName(RaftEntry entry, CommandEnvelope? envelope) =>
        envelope is null
            ? entry.Kind == EntryKind.NoOp
                ? "no-op"
                : "unreadable"
            : UppercaseLetterRegex()
                .Replace(envelope.Command.GetType().Name[..^nameof(Command).Length], "-$0")
                .TrimStart('-')
                .ToLowerInvariant();

    protected static IEnumerable<(string Name, object Value)> GetCommandFields(CommandEnvelope envelope)
    {
        switch (envelope.Command)
        {
            case NextIdsCommand next:
                yield return ("name", next.Name);
                yield return ("count", (long)next.Count);
                if (!next.CreateIfMissing)
                {
                    yield return ("create", false);
                }

                if (next.IdempotencyKey is not null)
                {
                    yield return ("key", next.IdempotencyKey);
                }

                break;
            case CreateSequenceCommand create:
                yield return ("name", create.Name);
                yield return ("start", create.StartId);
                yield return ("step", create.Step);
                if (create.IdempotencyKeyRetentionMs is { } retention)
                {
                    yield return ("keyRetentionMs", retention);
                }

                break;
            case RemoveSequenceCommand remove:
                yield return ("name", remove.Name);
                break;
            case SetKeyRetentionCommand set:
                yield return ("name", set.Name);
                yield return ("keyRetentionMs", set.IdempotencyKeyRetentionMs);
                break;
            case CloseSessionCommand close:
                yield return ("id", (long)close.SessionId);
                break;
            case TopicCommand topic:
                yield return ("name", topic.TopicName);
                if (topic.PayloadSizeBytes > 0)
                {
                    yield return ("bytes", topic.PayloadSizeBytes);
                }

                if (topic is PublishCommand publish)
                {
                    yield return ("messages", (long)publish.Messages.Count);
                }

                break;
        }
    }

    protected static string FormatMemberId(MemberId member) => member.IsNone ? "none" : member.ToString();

    /// <summary>
    /// The cluster's age that goes with a command, as a date in UTC; null when it says nothing of it (INVARIANTS 4).
    /// </summary>
    protected static string? FormatCommandClusterTime(CommandEnvelope envelope) =>
        envelope.ClusterTimeMs == 0
            ? null
            : $"{DateTimeOffset.FromUnixTimeMilliseconds(envelope.ClusterTimeMs).UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}";

    [GeneratedRegex("[A-Z]")]
    private static partial Regex UppercaseLetterRegex();
}
