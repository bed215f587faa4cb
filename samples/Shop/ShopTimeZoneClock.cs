namespace Shop;

/// <summary>The time where the shop is, wherever its servers are.</summary>
/// <param name="timeZoneId">Such as <c>Europe/Berlin</c>; null for the zone of this machine.</param>
internal sealed class ShopTimeZoneClock(string? timeZoneId) : TimeProvider
{
    public override TimeZoneInfo LocalTimeZone { get; } =
        timeZoneId is null ? TimeZoneInfo.Local : TimeZoneInfo.FindSystemTimeZoneById(timeZoneId);
}
