using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Tells a restored cluster which numbers were issued after its backup was taken. Until it has this information, its
/// sequences are fenced, which means that they issue no numbers.
/// </summary>
/// <remarks>The cluster cannot verify the information. If it is wrong, numbers can be issued twice.</remarks>
public sealed class FenceRelease
{
    private readonly ReleaseFenceRequest _request;

    private FenceRelease(ReleaseFenceRequest request) => _request = request;

    /// <summary>States that nothing was issued after the backup.</summary>
    public static FenceRelease AssumeComplete { get; } = new(new ReleaseFenceRequest());

    /// <summary>
    /// Lets a restored sequence issue numbers in periods (years, months or days) that are not in the backup. If you
    /// pass this value to <see cref="OrdoAdmin.ReleaseAllFencesAsync"/>, it instead unblocks all sequence names that
    /// are not in the backup. It never unblocks a sequence or period that is in the backup.
    /// </summary>
    public static FenceRelease AllowNew { get; } = new(new ReleaseFenceRequest { AllowNew = true });

    /// <summary>States that a sequence has never issued a number.</summary>
    public static FenceRelease NeverUsed { get; } = new(new ReleaseFenceRequest { NeverUsed = true });

    /// <summary>Specifies the highest ID that is already in use. The sequence continues after that ID.</summary>
    /// <param name="lastId">The highest ID in use, at least 1.</param>
    /// <returns>A value to pass to <see cref="OrdoAdmin.ReleaseFenceAsync"/>.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The ID is not positive.</exception>
    public static FenceRelease AboveId(long lastId)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(lastId);
        return new FenceRelease(new ReleaseFenceRequest { AboveId = lastId });
    }

    /// <summary>
    /// Specifies the last numbers in use for a sequence with a format. Each period for which a number is given
    /// continues after that number.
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
    /// Lets a sequence continue after skipping a number of IDs, which leaves a gap. Sequences with a format must not
    /// have gaps, so they stay blocked.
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
