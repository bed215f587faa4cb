namespace Ordo.Testing;

/// <summary>The options of an in-memory member.</summary>
public sealed record OrdoTestOptions
{
    /// <summary>The time at which the member's built-in clock starts: January 1, 2030, at midnight UTC.</summary>
    public static readonly DateTimeOffset DefaultStartTime = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Gets the clock that determines when idempotency keys expire. If null, the member uses a built-in clock that
    /// stands still until you call <see cref="OrdoTestMember.AdvanceTime"/>.
    /// </summary>
    public TimeProvider? TimeProvider { get; init; }

    /// <summary>
    /// Gets how long a call may take in real time, from 10 ms to 10 minutes. The default is 1 minute.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    internal DateTimeOffset GetUtcNow() => TimeProvider?.GetUtcNow() ?? DefaultStartTime;

    /// <summary>Validates and returns the given options. Returns the defaults if the argument is null.</summary>
    internal static OrdoTestOptions GetValidatedOrDefault(OrdoTestOptions? options)
    {
        options ??= new OrdoTestOptions();
        return options.Timeout >= TimeSpan.FromMilliseconds(10) && options.Timeout <= TimeSpan.FromMinutes(10)
            ? options
            : throw new ArgumentException(
                $"{nameof(Timeout)} is {options.Timeout}, which is out of range. Use a value from 10 ms to 10 minutes.",
                nameof(options)
            );
    }
}
