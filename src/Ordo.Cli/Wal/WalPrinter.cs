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
            case LogErrorItem { Error: FormatTooOldException or FormatTooNewException }:
                break; // Another format version is not corruption. The command reports the error itself.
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
        var command = envelope.Command;
        var fields = command.DescribeFields();
        return command.TargetName.Length == 0 ? fields : fields.Prepend(("name", command.TargetName));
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
