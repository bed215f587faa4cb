namespace Ordo.EntityFrameworkCore;

/// <summary>The settings for comparing Ordo's registers with the database.</summary>
public sealed record ReconciliationOptions
{
    /// <summary>Gets how long a number may stay unsaved before it counts as missing. The default is one hour.</summary>
    /// <remarks>
    /// Safety does not depend on this value. However, a retry is rejected once its number is void, so allow enough time
    /// for your retries.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan GracePeriod
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.Zero, nameof(GracePeriod));
            field = value;
        }
    } = TimeSpan.FromHours(1);

    /// <summary>Gets whether missing numbers are voided. By default, they are only reported.</summary>
    /// <remarks>
    /// Voiding cannot be undone. Enable it only if this context can see every document of its sequences. Disable it
    /// before you restore the database, because lost documents look the same as documents that were never saved.
    /// </remarks>
    public bool VoidMissingNumbers { get; init; }
}
