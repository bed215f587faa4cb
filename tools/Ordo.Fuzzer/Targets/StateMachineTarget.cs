using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>
/// Applies commands to two state machines. Between the commands, only one of them is read and reloaded from its
/// snapshots. Both must produce the same results and hashes, and finally answer every read in the same way.
/// </summary>
internal sealed class StateMachineTarget() : FuzzTarget("state-machine")
{
    private const double ReloadChance = 0.1;

    /// <summary>Ends each command. Unlike a length prefix, it stays valid when the fuzzer inserts bytes.</summary>
    private static ReadOnlySpan<byte> Terminator => "\n#\n"u8;

    public override bool Run(byte[] input)
    {
        var random = new SeededRandom(1);

        // The reads come from the simulator, and one of them needs its counter module.
        var reference = new OrdoState(CounterModule.Modules);
        var reloaded = new OrdoState(CounterModule.Modules);
        foreach (var range in MemoryExtensions.Split(input, Terminator))
        {
            if (!CommandCodec.TryRead(input.AsSpan(range), out var entry) || NeedsNewerVersion(entry.Command))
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

        reloaded = SnapshotTarget.Reload(reloaded);
        Check(reloaded.Hash == reference.Hash, "The hashes differ after the last snapshot.");
        foreach (var read in StateReads.All)
        {
            var expected = read.Run(reference, new SeededRandom(1));
            Check(read.Run(reloaded, new SeededRandom(1)) == expected, $"{read.Name} differs after a snapshot.");
        }

        return reference.Position > 0;
    }

    public override IEnumerable<byte[]> CreateSeeds() => SampleLog.CreateAll().Select(Encode);

    /// <summary>Such a command is skipped, because Ordo rightly rejects a snapshot of the resulting state.</summary>
    private static bool NeedsNewerVersion(Command command) =>
        command is RaiseFeatureLevelCommand raise && raise.TargetLevel > CounterModule.Modules.MaxFeatureLevel;

    private static byte[] Encode(SampleLog log)
    {
        var writer = new ByteWriter();
        foreach (var entry in log.Entries)
        {
            writer.WriteBytes(CommandTarget.Encode(entry));
            writer.WriteBytes(Terminator);
        }

        return writer.ToArray();
    }
}
