namespace Shop;

/// <summary>A clock in the shop's time zone, which may differ from the server's.</summary>
/// <param name="timeZoneId">A zone such as <c>Europe/Berlin</c>, or null for the machine's zone.</param>
internal sealed class ShopTimeZoneClock(string? timeZoneId) : TimeProvider
{
    public override TimeZoneInfo LocalTimeZone { get; } =
        timeZoneId is null ? TimeZoneInfo.Local : TimeZoneInfo.FindSystemTimeZoneById(timeZoneId);
}
