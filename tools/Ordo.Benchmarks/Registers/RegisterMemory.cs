using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Benchmarks.Registers;

/// <summary>
/// What a million numbers take of a member's memory and time, beside a million ids: with keys as long as UUIDs, and
/// without.
/// </summary>
internal static class RegisterMemory
{
    private const int Numbers = 1_000_000;
    private const long Now = 1_800_000_000_000;

    public static void Run()
    {
        Measure(isKeyed: true, isPrinted: true); // The code is compiled.
        var table = new TextTable("a million of", "MB", "µs each");
        foreach (var (isPrinted, isKeyed) in new[] { (false, false), (true, false), (false, true), (true, true) })
        {
            var (megabytes, microseconds) = Measure(isKeyed, isPrinted);
            table.Add(
                $"{(isPrinted ? "numbers with a line in a register" : "ids")}{(isKeyed ? ", with keys" : "")}",
                $"{megabytes:F0}",
                $"{microseconds:F2}"
            );
        }

        table.Write();
    }

    private static (double Megabytes, double Microseconds) Measure(bool isKeyed, bool isPrinted)
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var (state, writer, number) = (new OrdoState(), new ByteWriter(), 0UL);
        Apply(new RaiseLevelCommand(FeatureLevel.Known));
        Apply(new CreateRegisterCommand("printed", "INV-{yyyy}-{id:00000}", new PeriodRule(PeriodKind.Year)));
        var began = Stopwatch.GetTimestamp();
        for (var id = 0; id < Numbers; id++)
        {
            var key = isKeyed ? Guid.NewGuid().ToString() : null;
            Apply(
                isPrinted
                    ? new IssueCommand("printed", new DateOnly(2026, 1, 1).AddDays(id / 3000), Key: key)
                    : new NextCommand("ids", Key: key)
            );
        }

        var microseconds = Stopwatch.GetElapsedTime(began).TotalMicroseconds / Numbers;
        var megabytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;
        GC.KeepAlive(state);
        return (megabytes, microseconds);

        void Apply(Command command)
        {
            writer.Clear();
            CommandCodec.Encode(
                writer,
                new Origin(new MemberId(1), 1, ++number),
                Now,
                session: null,
                command,
                clockMs: Now
            );
            if (state.Apply(writer.Written).Result.Status != CommandStatus.Ok)
            {
                throw new InvalidOperationException($"{command} was refused.");
            }
        }
    }
}
