using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Benchmarks.Registers;

/// <summary>
/// What a million numbers take of a member's memory and time, beside a million ids: with keys as long as UUIDs, and
/// without.
/// </summary>
internal static class RegisterMemoryBench
{
    private const int NumbersToIssue = 1_000_000;
    private const long FixedUnixTimeMs = 1_800_000_000_000;

    public static void Run()
    {
        MeasureMemoryAndTimePerId(usesIdempotencyKeys: true, usesRegister: true); // The code is compiled.
        var table = new TextTable("a million of", "MB", "µs each");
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
                $"{(usesRegister ? "numbers with a line in a register" : "ids")}{(usesIdempotencyKeys ? ", with keys" : "")}",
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
                throw new InvalidOperationException($"{command} was refused.");
            }
        }
    }
}
