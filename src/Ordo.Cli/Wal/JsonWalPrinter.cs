using System.Text.Json;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Wal;

/// <summary>Prints each item of a write-ahead log, such as a segment or a record, as one line of JSON.</summary>
internal sealed class JsonWalPrinter(TextWriter output) : WalPrinter
{
    protected override void WriteSegment(ScannedSegment segment) => WriteItem("segment", segment, json =>
        {
            json.WriteString("identity", segment.Identity.ToString());
            json.WriteNumber("generation", segment.SegmentGeneration);
            json.WriteNumber("firstRecord", segment.FirstRecordNumber);
            json.WriteNumber("bytes", segment.SegmentSizeBytes);
        });

    protected override void WriteRecord(ScannedRecord record, LogRecord content) => WriteItem("record", record, json =>
        {
            json.WriteNumber("number", record.RecordNumber);
            json.WriteNumber("lastFlushedRecord", record.LastFlushedRecordNumber);
            json.WriteNumber("term", content.PersistBatch.Term.Value);
            json.WriteNumber("vote", content.PersistBatch.VotedFor.Value);
            json.WriteNumber("incarnation", content.Incarnation);
            json.WriteNumber("prevLogIndex", content.PersistBatch.PrevLogIndex.Value);
            json.WriteNumber("prevLogTerm", content.PersistBatch.PrevLogTerm.Value);
            json.WriteStartArray("entries");
            foreach (var entry in content.PersistBatch.Entries.Span)
            {
                foreach (var envelope in DecodeCommands(entry))
                {
                    WriteEntry(json, entry, envelope);
                }
            }

            json.WriteEndArray();
        });

    protected override void WriteTailMarker(ScannedRecord record) => WriteItem("tail-marker", record, json =>
        {
            json.WriteNumber("number", record.RecordNumber);
            json.WriteNumber("lastFlushedRecord", record.LastFlushedRecordNumber);
        });

    protected override void WriteUnknownRecord(ScannedRecord record) => WriteItem("unknown", record, json =>
        {
            json.WriteNumber("number", record.RecordNumber);
            json.WriteNumber("bytes", record.Payload.Length);
        });

    protected override void WriteLogEnd(LogEndItem end) => WriteItem("end", end, json =>
        {
            json.WriteNumber("nextRecord", end.NextRecordNumber);
            json.WriteNumber("tornBytes", end.TornTailBytes);
            json.WriteBoolean("hasTornRecord", end.HasPartialRecord);
        });

    protected override void WriteCorruption(LogErrorItem problem) =>
        WriteItem("corruption", problem, json => json.WriteString("error", problem.Error.Message));

    private static void WriteEntry(Utf8JsonWriter json, RaftEntry entry, CommandEnvelope? envelope)
    {
        json.WriteStartObject();
        json.WriteNumber("index", entry.Index.Value);
        json.WriteNumber("term", entry.Term.Value);
        json.WriteString("kind", GetEntryKindName(entry, envelope));
        if (envelope is not null)
        {
            foreach (var (name, value) in GetCommandFields(envelope))
            {
                WriteField(json, name, value);
            }

            json.WriteString("origin", envelope.Origin.ToString());
            if (FormatCommandClusterTime(envelope) is { } time)
            {
                json.WriteString("time", time);
            }

            if (envelope.SessionRequestId is { } session)
            {
                json.WriteNumber("session", session.SessionId);
                json.WriteNumber("request", session.RequestNumber);
                json.WriteNumber("lowestPendingRequest", session.LowestPendingRequestNumber);
            }
        }

        json.WriteEndObject();
    }

    private static void WriteField(Utf8JsonWriter json, string name, object value)
    {
        switch (value)
        {
            case long number:
                json.WriteNumber(name, number);
                break;
            case bool flag:
                json.WriteBoolean(name, flag);
                break;
            default:
                json.WriteString(name, value.ToString());
                break;
        }
    }

    private void WriteItem(string kind, LogScanItem item, Action<Utf8JsonWriter> writeFields)
    {
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            json.WriteString("item", kind);
            json.WriteString("file", item.FileName);
            json.WriteNumber("offset", item.Offset);
            writeFields(json);
            json.WriteEndObject();
        }

        output.WriteLine(System.Text.Encoding.UTF8.GetString(line.ToArray()));
    }
}
