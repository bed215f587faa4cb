using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Routing;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>Checks that lookups in a converged ring find the correct owner.</summary>
internal static class LookupChecker
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Runs lookups from every node, and throws if any of them does not return the owner.</summary>
    public static void Check(ChordSimulationWorld world, SeededRandom random, int lookupsPerNode)
    {
        var ring = new GlobalRingState(world);
        var pendingCount = 0;
        string? error = null;
        foreach (var node in ring.Nodes)
        {
            for (var i = 0; i < lookupsPerNode; i++)
            {
                var keyId =
                    i == 0
                        ? node.Self.Id
                        : world.Options.IdSpace.NumberToId(
                            new System.Numerics.BigInteger(random.NextUInt64())
                                * random.NextUInt64()
                                * random.NextUInt64()
                        );
                pendingCount++;
                node.FindSuccessor(keyId, result =>
                {
                    pendingCount--;
                    error ??=
                        result.Owner == ring.FindOwner(keyId)
                            ? null
                            : FormatMismatch(node, keyId, result, ring.FindOwner(keyId));
                });
            }
        }

        if (
            !world.RunUntil(() => pendingCount == 0, LookupTimeout, TimeSpan.FromMilliseconds(100)) || error is not null
        )
        {
            throw new InvariantViolationException(
                nameof(LookupChecker),
                error ?? $"{pendingCount} lookups did not complete"
            );
        }
    }

    private static string FormatMismatch(
        SimulatedChordNode node,
        RingId keyId,
        LookupResult result,
        NodeRef expected
    ) => $"{node.Self} finds {result.Owner?.ToString() ?? "no owner"} for {keyId} instead of {expected}";
}
