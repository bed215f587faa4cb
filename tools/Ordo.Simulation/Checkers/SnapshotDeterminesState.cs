using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>The effect of a command and the result of a read depend on nothing that a snapshot leaves out.</summary>
/// <remarks>
/// Two more states apply every command beside the reference state. One is read all the time and never reloaded, which
/// exposes a read that writes. The other is replaced by its own snapshot again and again, which exposes a field that is
/// not saved or not rebuilt.
/// </remarks>
/// <param name="createState">Returns a new copy of the initial state.</param>
/// <param name="random">Chooses the reads, and when to reload.</param>
/// <param name="reloadChance">The probability of a reload after a generated command.</param>
internal sealed class SnapshotDeterminesState(Func<OrdoState> createState, SeededRandom random, double reloadChance)
{
    private OrdoState _reloaded = createState();

    /// <summary>The state that is never reloaded. Anyone may read it at any time.</summary>
    public OrdoState Readable { get; } = createState();

    /// <summary>The reference state has applied a command with this result, and now has this hash.</summary>
    public void OnApplied(ReadOnlySpan<byte> bytes, Execution execution, StateHash hash)
    {
        Apply(Readable, bytes, execution, hash, "that has been read");
        Apply(_reloaded, bytes, execution, hash, "that was loaded from a snapshot");
        if (!CommandGenerator.Owns(execution.Envelope.Command))
        {
            return;
        }

        StateReads.Pick(random).Run(Readable, random);
        if (random.Chance(reloadChance))
        {
            Reload();
        }
    }

    /// <summary>The reference state has applied a cluster configuration.</summary>
    public void OnMembersChanged(ReadOnlySpan<byte> members)
    {
        Readable.ChangeMembers(members);
        _reloaded.ChangeMembers(members);
    }

    private static void Apply(
        OrdoState state,
        ReadOnlySpan<byte> bytes,
        Execution expected,
        StateHash hash,
        string which
    )
    {
        var result = state.Apply(bytes).Result;
        if (result != expected.Result || state.Hash != hash)
        {
            throw new Violation(
                nameof(SnapshotDeterminesState),
                $"at position {expected.Position}, a state {which} applied {expected.Envelope.Command} "
                    + $"with {result} and hash {state.Hash}, instead of {expected.Result} and hash {hash}"
            );
        }
    }

    private void Reload()
    {
        var loader = new StateLoader();
        _reloaded.Capture().Write(loader.Feed);
        _reloaded = loader.Finish();

        // Reads could fill a cache and hide that it started empty, so most reloads are not followed by any.
        foreach (var read in random.Chance(0.25) ? StateReads.All : [])
        {
            var seed = random.NextBits();
            var expected = read.Run(Readable, new SeededRandom(seed));
            var actual = read.Run(_reloaded, new SeededRandom(seed));
            if (actual != expected)
            {
                throw new Violation(
                    nameof(SnapshotDeterminesState),
                    $"at position {Readable.Position}, {read.Name} returned '{actual}' after loading a snapshot, instead of '{expected}'"
                );
            }
        }
    }
}
