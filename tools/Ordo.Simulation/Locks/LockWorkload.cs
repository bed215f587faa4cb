using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>The locks, the protected data and the clock assumption of a run with lock clients.</summary>
internal static class LockWorkload
{
    /// <summary>
    /// How much the rate of a client's or member's clock may differ from real time. A client relies on 90% of the TTL.
    /// On a clock that is 5% slow, that takes 0.947 TTL. A member whose clock is 5% fast still waits for 0.952 TTL.
    /// </summary>
    public const long MaxDriftPartsPerMillion = 50_000;

    public const double MaxClockRate = 1 + (MaxDriftPartsPerMillion / 1e6);
    public const double MinClockRate = 1 - (MaxDriftPartsPerMillion / 1e6);

    /// <summary>The prefix exempts this sequence and topic from the checkers that expect no rejections.</summary>
    private const string ProtectedName = CommandGenerator.GeneratedNamePrefix + "protected";

    public static IReadOnlyList<(string Name, int Limit)> Locks { get; } = [("mutex", 1), ("semaphore", 2)];

    /// <summary>A command that affects no lock and no protected data.</summary>
    public static Command UnrelatedCommand { get; } =
        new NextIdsCommand(CommandGenerator.GeneratedNamePrefix + "unrelated");

    /// <summary>Picks the slowest clock, an exact clock or the fastest clock.</summary>
    public static long PickDrift(SeededRandom random) => (random.Next(3) - 1) * MaxDriftPartsPerMillion;

    public static Command GenerateFencedWrite(SeededRandom random, CommandFence fence, string? key) =>
        random.NextBool(0.9)
            ? new NextIdsCommand(ProtectedName, IdempotencyKey: key) { Fence = fence }
            : new PublishCommand(ProtectedName, [new MessageContent(new byte[1])], IdempotencyKey: key)
            {
                Fence = fence,
            };

    /// <summary>Lists the holders of all locks, including revoked holders and reservations.</summary>
    public static List<LockClaim> ListHolders(IStateView state) =>
        [
            .. state
                .Leases.EnumerateAfter(0)
                .SelectMany(lease => Locks.Select(item => state.Locks.FindClaim(item.Name, lease.Id)))
                .OfType<LockClaim>()
                .Where(claim => claim.IsGranted),
            .. Locks.SelectMany(item => state.Locks.Find(item.Name)?.Reservations ?? []),
        ];
}
