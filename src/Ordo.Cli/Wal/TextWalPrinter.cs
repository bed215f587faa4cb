using System.Text;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>Prints one line for each segment, record and entry, indented below its parent.</summary>
/// <remarks>A batch gets one line for each of its commands, and all these lines have the same index.</remarks>
internal sealed class TextWalPrinter(TextWriter output) : WalPrinter
{
    protected override void WriteSegment(ScannedSegment segment) =>
        output.WriteLine(
            $"segment {segment.FileName}: {segment.Identity}, segment number {segment.SegmentGeneration}, first "
                + $"record {segment.FirstRecordNumber}, {segment.SegmentSizeBytes} bytes"
        );

    protected override void WriteRecord(ScannedRecord record, LogRecord content)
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

    protected override void WriteTailMarker(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at byte {record.Offset}: tail marker (an empty record that confirms "
                + $"that record {record.LastFlushedRecordNumber} was flushed)"
        );

    protected override void WriteUnknownRecord(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at byte {record.Offset}: {record.Payload.Length} bytes that this "
                + "version of Ordo cannot decode"
        );

    protected override void WriteLogEnd(LogEndItem end)
    {
        var tail = end switch
        {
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

    protected override void WriteCorruption(LogErrorItem problem) =>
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
}
