namespace Ordo.Testing;

/// <summary>What a member for tests runs with.</summary>
public sealed record OrdoTestOptions
{
    /// <summary>
    /// Where a member's own time stands until <see cref="OrdoTestMember.AdvanceTime"/>: the beginning of 2030, in UTC.
    /// </summary>
    public static readonly DateTimeOffset DefaultStartTime = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// The clock that expires keys; null for the member's own, which only <see cref="OrdoTestMember.AdvanceTime"/> moves.
    /// </summary>
    public TimeProvider? TimeProvider { get; init; }

    /// <summary>How long a call without a fault may take: 10 ms to 10 minutes. Default 1 minute.</summary>
    /// <remarks>
    /// The default is far above what a member in memory needs, so that no test depends on how busy its machine is.
    /// </remarks>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The options that were given, or the defaults; an <see cref="ArgumentException"/> when one is outside its limits.
    /// </summary>
    internal static OrdoTestOptions GetValidatedOrDefault(OrdoTestOptions? options)
    {
        options ??= new OrdoTestOptions();
        return options.Timeout >= TimeSpan.FromMilliseconds(10) && options.Timeout <= TimeSpan.FromMinutes(10)
            ? options
            : throw new ArgumentException(
                $"{nameof(Timeout)} is {options.Timeout}; allowed: 10 ms to 10 minutes.",
                nameof(options)
            );
    }
}
