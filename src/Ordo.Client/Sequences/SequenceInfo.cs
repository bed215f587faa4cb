namespace Ordo.Client;

/// <summary>A sequence at the time it was read.</summary>
public sealed record SequenceInfo
{
    /// <summary>The name of the sequence.</summary>
    public required string Name { get; init; }

    /// <summary>The first ID.</summary>
    public long Start { get; init; }

    /// <summary>The difference between consecutive IDs.</summary>
    public long Step { get; init; }

    /// <summary>
    /// The last issued ID, or <c>Start - Step</c> if there is none. If the numbering restarts in each period, this is
    /// the last ID of the newest period.
    /// </summary>
    public long LastId { get; init; }

    /// <summary>How long idempotency keys are kept.</summary>
    public TimeSpan KeyRetention { get; init; }

    /// <summary>
    /// The formats and periods of the sequence, or null if it has no format. It is always null in the results of
    /// <see cref="IOrdoClient.ListSequencesAsync"/>.
    /// </summary>
    public RegisterInfo? Register { get; init; }

    /// <summary>The newest format of the sequence, or null if it has no format.</summary>
    public string? Format { get; init; }

    /// <summary>
    /// The period in which the requested format begins, or null if no other format precedes it. Only
    /// <c>UpdateAsync</c> sets this property.
    /// </summary>
    public string? FormatFromPeriod { get; init; }

    /// <summary>The formatted form of <see cref="LastId"/>, or null if no formatted number has been issued.</summary>
    public string? LastNumber { get; init; }

    /// <summary>
    /// The start of the hour of the last use, or null while a member runs version 1.0.0-rc.1. A use is a successful
    /// request for numbers, also a replayed one, or a creation, void, advance, resume or restore.
    /// </summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    /// <summary>After <c>CreateAsync</c>, whether it already existed. Otherwise, null.</summary>
    public bool? AlreadyExisted { get; init; }

    /// <summary>Whether the sequence issues no numbers until an admin resumes it after a restore.</summary>
    public bool Suspended { get; init; }

    /// <summary>
    /// Whether you must list this sequence to resume it, even with <see cref="ResumeOptions.All"/>. The backup was
    /// taken while the sequence was still suspended after an earlier restore, so its counter may be older than the
    /// backup.
    /// </summary>
    public bool MustBeNamed { get; init; }
}
