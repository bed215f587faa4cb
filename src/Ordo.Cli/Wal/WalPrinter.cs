using System.Text;
using System.Text.RegularExpressions;
using Ordo.Cli.Commands;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>Prints one line for each segment, record and entry, indented below its parent.</summary>
/// <remarks>A batch gets one line for each of its commands, and all these lines have the same index.</remarks>
internal sealed partial class WalPrinter(TextWriter output)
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
                break; // An unsupported format version is not corruption. WalCommand reports this error.
            case LogErrorItem problem:
                WriteCorruption(problem);
                break;
        }
    }

    private void WriteSegment(ScannedSegment segment) =>
        output.WriteLine(
            $"segment {segment.FileName}: {segment.Identity}, segment number {segment.SegmentNumber}, first "
                + $"record {segment.FirstRecordNumber}, {segment.SegmentSizeBytes} bytes"
        );

    private void WriteRecord(ScannedRecord record, LogRecord content)
    {
        var entries = content.PersistBatch.Entries.Length == 1 ? "entry" : "entries";
        output.WriteLine(
            $"  record {record.RecordNumber} at byte {record.Offset}: term {content.PersistBatch.Term}, voted for "
                + $"{FormatMemberId(content.PersistBatch.VotedFor)}, process start {content.Incarnation}, "
                + $"{content.PersistBatch.Entries.Length} {entries} after index {content.PersistBatch.PrevLogIndex} "
                + $"(term {content.PersistBatch.PrevLogTerm}), log already flushed through record "
                + $"{record.LastFlushedRecordNumber}"
        );
        foreach (var entry in content.PersistBatch.Entries.Span)
        {
            foreach (var envelope in DecodeCommands(entry))
            {
                output.WriteLine($"    entry {entry.Index} term {entry.Term}: {FormatEntry(entry, envelope)}");
            }
        }
    }

    private void WriteTailMarker(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at byte {record.Offset}: tail marker (an empty record that confirms "
                + $"that record {record.LastFlushedRecordNumber} was flushed)"
        );

    private void WriteUnknownRecord(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at byte {record.Offset}: {record.Payload.Length} bytes that this "
                + "version of Ordo cannot decode"
        );

    private void WriteLogEnd(LogEndItem end)
    {
        var tail = end switch
        {
            { IsRecordCorrupt: true } =>
                "; that record is corrupt, so a sole voter will refuse to start, and any other member will discard it",
            { HasPartialRecord: true } =>
                $"; the member will discard a partly written record of {end.TornTailBytes} bytes when it next starts",
            { TornTailBytes: > 0 } =>
                $"; the member will erase {end.TornTailBytes} leftover bytes after the log when it next starts",
            _ => "",
        };
        output.WriteLine(
            $"the log ends in {end.FileName} at byte {end.Offset}; the next record will be number "
                + $"{end.NextRecordNumber}{tail}"
        );
    }

    private void WriteCorruption(LogErrorItem problem) =>
        output.WriteLine($"corruption in {problem.FileName} at byte {problem.Offset}");

    private static string FormatEntry(RaftEntry entry, CommandEnvelope? envelope)
    {
        var line = new StringBuilder(GetEntryKindName(entry, envelope));
        if (envelope is null)
        {
            return entry.Command.IsEmpty ? line.ToString() : $"{line} ({entry.Command.Length} bytes)";
        }

        foreach (var (name, value) in GetCommandFields(envelope))
        {
            line.Append(' ').Append(name).Append('=').Append(value is bool flag ? (flag ? "true" : "false") : value);
        }

        line.Append(" origin=").Append(envelope.Origin);
        if (FormatCommandClusterTime(envelope) is { } time)
        {
            line.Append(" time=").Append(time);
        }

        if (envelope.SessionRequestId is { } session)
        {
            line.Append($" session={session.SessionId}/{session.RequestNumber}/{session.LowestPendingRequestNumber}");
        }

        return line.ToString();
    }

    /// <summary>
    /// Decodes the command of an entry, or each command of a batch. Returns a single null if the entry has no command,
    /// or if this version of Ordo cannot decode the command.
    /// </summary>
    private static IEnumerable<CommandEnvelope?> DecodeCommands(RaftEntry entry) =>
        entry.Kind == EntryKind.Command && CommandCodec.TryRead(entry.Command.Span, out var envelope)
            ? [.. envelope.Unbatch()]
            : [null];

    /// <summary>Returns a name such as <c>create-sequence</c>, which is derived from the command's type.</summary>
    private static string GetEntryKindName(RaftEntry entry, CommandEnvelope? envelope) =>
        envelope is null
            ? entry.Kind == EntryKind.NoOp
                ? "no-op"
                : "unreadable"
            : UppercaseLetterRegex()
                .Replace(envelope.Command.GetType().Name[..^nameof(Command).Length], "-$0")
                .TrimStart('-')
                .ToLowerInvariant();

    private static IEnumerable<(string Name, object Value)> GetCommandFields(CommandEnvelope envelope)
    {
        var command = envelope.Command;
        var fields = command.DescribeFields();
        if (command.Fence is { } fence)
        {
            fields = fields.Append(("fence", $"{fence.LockName}={fence.Token}"));
        }

        return command.TargetName.Length == 0 ? fields : fields.Prepend(("name", command.TargetName));
    }

    private static string FormatMemberId(MemberId member) => member.IsNone ? "none" : member.ToString();

    /// <summary>
    /// Formats the timestamp that is stored with a command in the log, in UTC. Returns null if the command has no
    /// timestamp.
    /// </summary>
    private static string? FormatCommandClusterTime(CommandEnvelope envelope) =>
        envelope.ClusterTimeMs == 0
            ? null
            : JsonOutput.FormatTime(DateTimeOffset.FromUnixTimeMilliseconds(envelope.ClusterTimeMs));

    [GeneratedRegex("[A-Z]")]
    private static partial Regex UppercaseLetterRegex();
}
