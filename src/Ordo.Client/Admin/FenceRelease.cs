using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Tells a restored cluster which numbers were issued after its backup was taken. To avoid duplicates, the cluster
/// blocks its sequences until it has this information. Such a block is called a fence.
/// </summary>
/// <remarks>The cluster cannot verify the information. If it is wrong, numbers can be issued twice.</remarks>
public sealed class FenceRelease
{
    private readonly ReleaseFenceRequest _request;

    private FenceRelease(ReleaseFenceRequest request) => _request = request;

    /// <summary>Tells the restored cluster that no numbers were issued after the backup was taken.</summary>
    public static FenceRelease AssumeComplete { get; } = new(new ReleaseFenceRequest());

    /// <summary>
    /// Unblocks periods or sequences that are not in the backup. With <see cref="OrdoAdmin.ReleaseFenceAsync"/>, it
    /// lets one sequence start new periods, such as the next year. With <see cref="OrdoAdmin.ReleaseAllFencesAsync"/>,
    /// it allows new sequence names. It never unblocks a sequence or period that is in the backup.
    /// </summary>
    public static FenceRelease AllowNew { get; } = new(new ReleaseFenceRequest { AllowNew = true });

    /// <summary>Tells the restored cluster that a sequence has never issued a number.</summary>
    public static FenceRelease NeverUsed { get; } = new(new ReleaseFenceRequest { NeverUsed = true });

    /// <summary>Specifies the highest ID that is already in use. The sequence continues after that ID.</summary>
    /// <remarks>A sequence with a format rejects an ID. Use <see cref="AboveNumbers"/> for it.</remarks>
    /// <param name="lastId">The highest ID in use, at least 1.</param>
    /// <returns>A value to pass to <see cref="OrdoAdmin.ReleaseFenceAsync"/>.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The ID is not positive.</exception>
    public static FenceRelease AboveId(long lastId)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(lastId);
        return new FenceRelease(new ReleaseFenceRequest { AboveId = lastId });
    }

    /// <summary>
    /// Specifies where a restored sequence with a format continues. For example, pass R-2026-00017 to make the period
    /// 2026 continue with R-2026-00018.
    /// </summary>
    /// <param name="lastNumbers">
    /// For each period that you want to unblock, the highest formatted number that is already in use.
    /// </param>
    /// <returns>A value to pass to <see cref="OrdoAdmin.ReleaseFenceAsync"/>.</returns>
    /// <exception cref="ArgumentException">The list is empty.</exception>
    public static FenceRelease AboveNumbers(IReadOnlyList<string> lastNumbers)
    {
        ArgumentNullException.ThrowIfNull(lastNumbers);
        ArgumentOutOfRangeException.ThrowIfZero(lastNumbers.Count);
        return new FenceRelease(new ReleaseFenceRequest { AboveNumbers = { lastNumbers } });
    }

    /// <summary>
    /// Makes a restored sequence skip <paramref name="count"/> IDs and then continue. The skipped IDs can leave a gap.
    /// Sequences with a format must not have gaps, so they stay blocked.
    /// </summary>
    /// <param name="count">
    /// The number of IDs to skip. It must be positive, and at least the number of IDs that were issued after the
    /// backup.
    /// </param>
    /// <returns>
    /// A value to pass to <see cref="OrdoAdmin.ReleaseFenceAsync"/> or <see cref="OrdoAdmin.ReleaseAllFencesAsync"/>.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The count is not positive.</exception>
    public static FenceRelease Advance(long count)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return new FenceRelease(new ReleaseFenceRequest { Advance = count });
    }

    internal ReleaseFenceRequest ToRequest() => _request.Clone();
}
