using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>
/// Applies commands to two state machines. Between the commands, only one of them is read and reloaded from its
/// snapshots. Both must produce the same results and hashes, and finally answer every read in the same way.
/// </summary>
internal sealed class StateMachineTarget : FuzzTarget
{
    private const double ReloadChance = 0.1;

    /// <summary>One small command can issue thousands of numbers, so only the heap limit applies.</summary>
    protected override long MaxAllocatedBytes => long.MaxValue;

    public static void CheckSameReads(OrdoState reference, OrdoState reloaded)
    {
        Check(reloaded.Hash == reference.Hash, "The hashes differ after a snapshot.");
        foreach (var read in StateReads.All)
        {
            var expected = read.Run(reference, new SeededRandom(1));
            Check(read.Run(reloaded, new SeededRandom(1)) == expected, $"{read.Name} differs after a snapshot.");
        }
    }

    protected override bool Execute(byte[] input)
    {
        var random = new SeededRandom(1);

        // The reads come from the simulator, and one of them needs its counter module.
        var reference = new OrdoState(CounterModule.Modules);
        var reloaded = new OrdoState(CounterModule.Modules);
        foreach (var part in FuzzInput.Split(input))
        {
            if (!CommandCodec.TryRead(part, out var entry) || NeedsNewerVersion(entry.Command))
            {
                continue;
            }

            // Renumber the commands. The state machine would otherwise drop all that follow a malformed one.
            var bytes = CommandTarget.Encode(entry with { Origin = SampleLog.GetNextOrigin(reference) });
            Check(
                reference.Apply(bytes, events: []) == reloaded.Apply(bytes),
                $"The results differ at position {reference.Position}."
            );
            Check(reference.Hash == reloaded.Hash, $"The hashes differ at position {reference.Position}.");

            StateReads.All[random.Next(StateReads.All.Count)].Run(reloaded, random);
            if (random.NextBool(ReloadChance))
            {
                reloaded = SnapshotTarget.Reload(reloaded);
            }
        }

        CheckSameReads(reference, SnapshotTarget.Reload(reloaded));
        return reference.Position > 0;
    }

    public override IEnumerable<byte[]> CreateSeeds() =>
        SampleLog.CreateAll().Select(log => FuzzInput.Join(log.Entries.Select(CommandTarget.Encode)));

    /// <summary>Such a command is skipped, because Ordo rightly rejects a snapshot of the resulting state.</summary>
    private static bool NeedsNewerVersion(Command command) =>
        command is RaiseFeatureLevelCommand raise && raise.TargetLevel > CounterModule.Modules.MaxFeatureLevel;
}
