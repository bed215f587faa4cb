using System.Diagnostics;
using Google.Protobuf;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;
using Command = Ordo.StateMachine.Command;

namespace Ordo.Benchmarks;

/// <summary>
/// Passes keyed ID requests through the stages of a member on one thread, without a network or a log.
/// </summary>
internal sealed class StagesBench
{
    private const int KeysPerFrame = NextGroupCommand.MaxRequests;
    private const long MaxTailBytes = 16 << 20;

    private readonly OrderedDictionary<string, (TimeSpan Time, long Bytes)> _totals = [];
    private readonly OrdoState _state = new();
    private readonly ByteWriter _entry = new();
    private ulong _commandNumber;
    private ulong _requestNumber;

    public static CliCommand CreateCommand()
    {
        var keys = CliOptions.IntegerOption("--keys", "The number of keys. Default 1,000,000.", 1, 20_000_000);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "stages",
            "Measures the time and the allocated bytes of each stage of a keyed ID request.",
            $"{BenchmarkCommands.CommandLinePrefix} stages"
        )
        {
            keys,
            data,
        };
        command.SetAction(parsed => Run(parsed.GetValue(keys) ?? 1_000_000, parsed.GetValue(data)));
        return command;
    }

    private static void Run(long keyCount, string? dataDirectory)
    {
        var frames = (keyCount + KeysPerFrame - 1) / KeysPerFrame;
        var table = new TextTable("requests", "stage", "µs per key", "bytes per key");
        foreach (var isMerged in (bool[])[false, true])
        {
            new StagesBench().SendFrames(frames / 4, isMerged, dataDirectory); // This warms up the code.
            var bench = new StagesBench();
            bench.SendFrames(frames, isMerged, dataDirectory);
            foreach (var (stage, (time, bytes)) in bench._totals)
            {
                var keys = frames * KeysPerFrame;
                table.AddRow(
                    isMerged ? "merged" : "separate",
                    stage,
                    $"{time.TotalMicroseconds / keys:F2}",
                    $"{bytes / keys}"
                );
            }
        }

        table.WriteToConsole();
    }

    private void SendFrames(long count, bool isMerged, string? dataDirectory)
    {
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        var snapshots = SnapshotStore.Open(PosixDisk.CreateDirectory(directory.Path), default);
        using var store = DataDirectories.OpenHistoryStore(snapshots, []);
        _state.History.AttachStore(store);
        Encode(new CreateSessionCommand(), session: null);
        var sessionId = _state.Apply(_entry.WrittenSpan).Result.GetPayload<OpenedSession>().SessionId;
        for (var i = 0; i < count; i++)
        {
            SendFrame(sessionId, isMerged);
            if (_state.History.TailBytes >= MaxTailBytes)
            {
                Measure("member: save the keys", () => store.Save(_state.FreezeHistory(), snapshots, default));
                _state.History.ReleaseStoredTails();
            }
        }
    }

    private void SendFrame(ulong sessionId, bool isMerged)
    {
        var keys = Enumerable.Range(0, KeysPerFrame).Select(_ => Guid.NewGuid().ToString()).ToList();
        var sent = Measure("client: encode the frame", () => CreateFrame(sessionId, keys, isMerged).ToByteArray());
        var frame = Measure("leader: parse the frame", () => ExecuteRequest.Parser.ParseFrom(sent));
        var batch = Measure("leader: create the log entry", () => CreateEntry(frame));
        var result = Measure("member: apply the entry", () => _state.Apply(_entry.WrittenSpan, events: []).Result);
        var received = Measure("leader: encode the replies", () =>
            new ExecuteResponse { Items = { batch.ToReplies(result) } }.ToByteArray()
        );
        var response = Measure("client: parse the replies", () => ExecuteResponse.Parser.ParseFrom(received));
        if (response.Items.Any(item => item.Next is null && item.NextGroup?.Results is not [{ Next: not null }]))
        {
            throw new CommandException($"A key has received no ID: {response}");
        }
    }

    private ExecuteRequest CreateFrame(ulong sessionId, List<string> keys, bool isMerged)
    {
        var frame = new ExecuteRequest { SessionId = sessionId, LowestPending = _requestNumber + 1 };
        if (isMerged)
        {
            var requests = keys.Select(key => new NextRequest { Name = "ids", IdempotencyKey = key });
            var merged = new NextGroupRequest { Requests = { requests } };
            frame.Items.Add(new RequestItem { RequestNumber = ++_requestNumber, NextGroup = merged });
            return frame;
        }

        foreach (var key in keys)
        {
            var next = new NextRequest { Name = "ids", IdempotencyKey = key };
            frame.Items.Add(new RequestItem { RequestNumber = ++_requestNumber, Next = next });
        }

        return frame;
    }

    private RequestBatch CreateEntry(ExecuteRequest frame)
    {
        var batch = new RequestBatch([.. frame.Items.Select(item => new StreamRequest(frame, item))]);
        Encode(batch.Command, batch.Session);
        return batch;
    }

    private void Encode(Command command, SessionRequestId? session)
    {
        _entry.Clear();
        var origin = new Origin(new MemberId(1), Incarnation: 1, ++_commandNumber);
        CommandCodec.Encode(_entry, origin, timeMs: 1, session, command);
    }

    private T Measure<T>(string stage, Func<T> run)
    {
        var (startBytes, startTime) = (GC.GetAllocatedBytesForCurrentThread(), Stopwatch.GetTimestamp());
        var result = run();
        var (time, bytes) = _totals.GetValueOrDefault(stage);
        _totals[stage] = (
            time + Stopwatch.GetElapsedTime(startTime),
            bytes + GC.GetAllocatedBytesForCurrentThread() - startBytes
        );
        return result;
    }
}
