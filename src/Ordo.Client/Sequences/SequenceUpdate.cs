namespace Ordo.Client;

/// <summary>A change of a sequence. Set either the key retention or the format.</summary>
public sealed record SequenceUpdate
{
    /// <summary>
    /// How long new idempotency keys are kept, from 1 second to 30 days. Existing keys keep their retention.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }

    /// <summary>
    /// The new <see cref="SequenceOptions.Format"/>. Periods that have numbers keep theirs, even if all are void.
    /// </summary>
    public string? Format { get; init; }

    /// <summary>
    /// The first period of the format, such as <c>2027</c>, or null for the one after the last number that is not void.
    /// </summary>
    public string? FromPeriod { get; init; }
}
