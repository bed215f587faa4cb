using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>States what was issued between a backup and its restore, so that a fence can be released.</summary>
/// <remarks>The cluster cannot verify the statement. If it is wrong, numbers are issued twice.</remarks>
public sealed class FenceRelease
{
    private readonly ReleaseFenceRequest _request;

    private FenceRelease(ReleaseFenceRequest request) => _request = request;

    /// <summary>States that nothing was issued after the backup.</summary>
    public static FenceRelease AssumeComplete { get; } = new(new ReleaseFenceRequest());

    /// <summary>
    /// Releases only what the backup does not know: the new periods of one register or, with
    /// <see cref="OrdoAdmin.ReleaseAllFencesAsync"/>, new sequence names.
    /// </summary>
    public static FenceRelease AllowNew { get; } = new(new ReleaseFenceRequest { AllowNew = true });

    /// <summary>States that a sequence has never issued a number.</summary>
    public static FenceRelease NeverUsed { get; } = new(new ReleaseFenceRequest { NeverUsed = true });

    /// <summary>States the last ID in use. The sequence continues above it.</summary>
    /// <param name="lastId">The highest ID in use, at least 1.</param>
    /// <returns>The release.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The ID is not positive.</exception>
    public static FenceRelease AboveId(long lastId)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(lastId);
        return new FenceRelease(new ReleaseFenceRequest { AboveId = lastId });
    }

    /// <summary>States the last numbers in use of a register. Their periods continue above them.</summary>
    /// <param name="lastNumbers">The highest formatted number in use, for each period to release.</param>
    /// <returns>The release.</returns>
    /// <exception cref="ArgumentException">There is no number.</exception>
    public static FenceRelease AboveNumbers(IReadOnlyList<string> lastNumbers)
    {
        ArgumentNullException.ThrowIfNull(lastNumbers);
        ArgumentOutOfRangeException.ThrowIfZero(lastNumbers.Count);
        return new FenceRelease(new ReleaseFenceRequest { AboveNumbers = { lastNumbers } });
    }

    /// <summary>Skips a safety margin of IDs, which leaves a gap. It does not release registers.</summary>
    /// <param name="count">At least as many IDs as were issued after the backup, and at least 1.</param>
    /// <returns>The release.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The count is not positive.</exception>
    public static FenceRelease Advance(long count)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return new FenceRelease(new ReleaseFenceRequest { Advance = count });
    }

    internal ReleaseFenceRequest ToRequest() => _request.Clone();
}
