using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that snapshots are complete. A state that is loaded from a snapshot must respond to commands and reads
/// exactly as the original state does.
/// </summary>
/// <remarks>
/// The checker applies every command to two copies of the state, and compares them with the reference state. The first
/// copy is read often and never reloaded, which exposes a read that modifies the state. The second copy is repeatedly
/// saved to a snapshot and loaded again, which exposes a field that is not saved or not rebuilt.
/// </remarks>
/// <param name="createState">Returns a new copy of the initial state.</param>
/// <param name="random">Chooses the reads, and when to reload.</param>
/// <param name="reloadChance">The probability of a reload after a generated command.</param>
internal sealed class SnapshotEquivalenceChecker(Func<OrdoState> createState, SeededRandom random, double reloadChance)
{
    private readonly MemoryHistory _savedHistory = new();
    private OrdoState _reloadedState = createState();

    /// <summary>
    /// The copy of the state that is never reloaded from a snapshot. Other simulator code may read this copy at any
    /// time.
    /// </summary>
    public OrdoState NeverReloadedState { get; } = createState();

    /// <summary>
    /// Applies a command to both of this checker's copies of the state, and checks that each copy produces the expected
    /// result and hash.
    /// </summary>
    public void OnCommandApplied(ReadOnlySpan<byte> bytes, CommandExecution execution, StateHash hash)
    {
        ApplyAndCompare(NeverReloadedState, bytes, execution, hash, "that has been read");
        ApplyAndCompare(_reloadedState, bytes, execution, hash, "that was loaded from a snapshot");
        if (!CommandGenerator.TargetsGeneratedName(execution.Envelope.Command))
        {
            return;
        }

        StateReads.PickRandom(random).Run(NeverReloadedState, random);
        if (random.NextBool(reloadChance))
        {
            ReloadSnapshotAndCompareReads();
        }
    }

    /// <summary>Applies a cluster configuration to both of this checker's copies of the state.</summary>
    public void OnClusterConfigurationApplied(ReadOnlySpan<byte> members)
    {
        ClusterConfigurationCodec.ApplyLogEntry(NeverReloadedState, members);
        ClusterConfigurationCodec.ApplyLogEntry(_reloadedState, members);
    }

    private static void ApplyAndCompare(
        OrdoState state,
        ReadOnlySpan<byte> bytes,
        CommandExecution expected,
        StateHash hash,
        string description
    )
    {
        var result = state.Apply(bytes).Result;
        if (result != expected.Result || state.Hash != hash)
        {
            throw new InvariantViolationException(
                nameof(SnapshotEquivalenceChecker),
                $"at position {expected.Position}, a state {description} applied {expected.Envelope.Command} "
                    + $"with {result} and hash {state.Hash}, instead of {expected.Result} and hash {hash}"
            );
        }
    }

    private void SaveHistory()
    {
        // The first save also copies the history that the initial state got from a backup.
        var unsaved =
            _reloadedState.History.Store == _savedHistory
                ? _reloadedState.FreezeHistory().Tails.SingleOrDefault()?.Items
                : _reloadedState.History.Reader;
        foreach (var table in Enum.GetValues<HistoryTable>())
        {
            foreach (var item in unsaved?.ReadAll(table) ?? [])
            {
                _savedHistory.Add(table, item);
            }
        }
    }

    private void ReloadSnapshotAndCompareReads()
    {
        var loader = new StateSnapshotLoader(_reloadedState.Modules);
        _reloadedState.CreateSnapshot().WriteTo(loader.LoadChunk);
        SaveHistory();
        _reloadedState = loader.Complete();
        _reloadedState.History.AttachStore(_savedHistory);

        // Run the reads after only a quarter of the reloads. A command might wrongly rely on a cache that is empty
        // after a reload. A read could fill that cache and hide the bug.
        foreach (var read in random.NextBool(0.25) ? StateReads.All : [])
        {
            var seed = random.NextUInt64();
            var expected = read.Run(NeverReloadedState, new SeededRandom(seed));
            var actual = read.Run(_reloadedState, new SeededRandom(seed));
            if (actual != expected)
            {
                throw new InvariantViolationException(
                    nameof(SnapshotEquivalenceChecker),
                    $"at position {NeverReloadedState.Position}, {read.Name} returned '{actual}' after loading a snapshot, instead of '{expected}'"
                );
            }
        }
    }
}
