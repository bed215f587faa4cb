using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Benchmarks.Registers;

/// <summary>
/// Compares the memory and time needed for one million register numbers and for one million plain IDs, with and without
/// UUIDs as idempotency keys.
/// </summary>
internal static class RegisterMemoryBench
{
    private const int NumbersToIssue = 1_000_000;
    private const long FixedUnixTimeMs = 1_800_000_000_000;

    public static void Run()
    {
        MeasureMemoryAndTimePerId(usesIdempotencyKeys: true, usesRegister: true); // Warm up the JIT compiler.
        var table = new TextTable("one million", "MB", "µs each");
        foreach (
            var (usesRegister, usesIdempotencyKeys) in new[]
            {
                (false, false),
                (true, false),
                (false, true),
                (true, true),
            }
        )
        {
            var (megabytes, microseconds) = MeasureMemoryAndTimePerId(usesIdempotencyKeys, usesRegister);
            table.AddRow(
                $"{(usesRegister ? "register numbers" : "IDs")}{(usesIdempotencyKeys ? ", with keys" : "")}",
                $"{megabytes:F0}",
                $"{microseconds:F2}"
            );
        }

        table.WriteToConsole();
    }

    private static (double Megabytes, double MicrosecondsPerId) MeasureMemoryAndTimePerId(
        bool usesIdempotencyKeys,
        bool usesRegister
    )
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var (state, writer, number) = (new OrdoState(), new ByteWriter(), 0UL);
        Apply(new CreateRegisterCommand("printed", "INV-{yyyy}-{id:00000}", new PeriodRule(PeriodKind.Year)));
        var startedAt = Stopwatch.GetTimestamp();
        for (var id = 0; id < NumbersToIssue; id++)
        {
            var key = usesIdempotencyKeys ? Guid.NewGuid().ToString() : null;
            Apply(
                usesRegister
                    ? new IssueNumbersCommand(
                        "printed",
                        new DateOnly(2026, 1, 1).AddDays(id / 3000),
                        IdempotencyKey: key
                    )
                    : new NextIdsCommand("ids", IdempotencyKey: key)
            );
        }

        var microseconds = Stopwatch.GetElapsedTime(startedAt).TotalMicroseconds / NumbersToIssue;
        var megabytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;
        GC.KeepAlive(state);
        return (megabytes, microseconds);

        void Apply(Command command)
        {
            writer.Clear();
            CommandCodec.Encode(
                writer,
                new Origin(new MemberId(1), 1, ++number),
                FixedUnixTimeMs,
                sessionRequestId: null,
                command,
                wallClockMs: FixedUnixTimeMs
            );
            if (state.Apply(writer.WrittenSpan).Result.Status != CommandStatus.Ok)
            {
                throw new InvalidOperationException($"{command} was rejected.");
            }
        }
    }
}
