using Ordo.Chord.Core;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>In a ring that was left alone for a while every node finds the owner of every place.</summary>
internal static class LookupChecker
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Lets each node look some places up, and throws when one of them finds another node than the owner, or none.
    /// </summary>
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
                error ?? $"{pendingCount} lookups have no end"
            );
        }
    }

    private static string FormatMismatch(
        SimulatedChordNode node,
        RingId keyId,
        LookupResult result,
        NodeRef expected
    ) => $"{node.Self} finds {result.Owner?.ToString() ?? "nobody"} for {keyId} instead of {expected}";
}
