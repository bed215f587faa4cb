using System.Text;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>Prints one line for each segment, record and entry, indented below its parent.</summary>
internal sealed class TextWalPrinter(TextWriter output) : WalPrinter
{
    protected override void WriteSegment(ScannedSegment segment) =>
        output.WriteLine(
            $"segment {segment.FileName}: {segment.Identity}, generation {segment.SegmentGeneration}, first "
                + $"record {segment.FirstRecordNumber}, "
                + $"{segment.SegmentSizeBytes} bytes"
        );

    protected override void WriteRecord(ScannedRecord record, LogRecord content)
    {
        var entries = content.PersistBatch.Entries.Length == 1 ? "entry" : "entries";
        output.WriteLine(
            $"  record {record.RecordNumber} at {record.Offset}: term {content.PersistBatch.Term}, vote "
                + $"{FormatMemberId(content.PersistBatch.VotedFor)}, incarnation {content.Incarnation}, "
                + $"{content.PersistBatch.Entries.Length} {entries} after {content.PersistBatch.PrevLogIndex} (term "
                + $"{content.PersistBatch.PrevLogTerm}), "
                + $"flushed before: record {record.LastFlushedRecordNumber}"
        );
        foreach (var entry in content.PersistBatch.Entries.Span)
        {
            output.WriteLine($"    entry {entry.Index} term {entry.Term}: {FormatEntry(entry)}");
        }
    }

    protected override void WriteTailMarker(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at {record.Offset}: tail marker after record "
                + $"{record.LastFlushedRecordNumber}"
        );

    protected override void WriteUnknownRecord(ScannedRecord record) =>
        output.WriteLine(
            $"  record {record.RecordNumber} at {record.Offset}: {record.Payload.Length} bytes that this "
                + "version of Ordo cannot decode"
        );

    protected override void WriteLogEnd(LogEndItem end)
    {
        var tail = end switch
        {
            { HasPartialRecord: true } =>
                $"; a torn record of {end.TornTailBytes} bytes follows, which the next start truncates",
            { TornTailBytes: > 0 } => $"; {end.TornTailBytes} stale bytes follow, which the next start clears",
            _ => "",
        };
        output.WriteLine($"end in {end.FileName} at {end.Offset}: record {end.NextRecordNumber} comes next{tail}");
    }

    protected override void WriteCorruption(LogErrorItem problem) =>
        output.WriteLine($"corruption in {problem.FileName} at {problem.Offset}");

    private static string FormatEntry(RaftEntry entry)
    {
        var envelope = DecodeCommand(entry);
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
