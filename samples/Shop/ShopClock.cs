namespace Shop;

/// <summary>The time where the shop is, wherever its servers are.</summary>
/// <param name="zone">Such as <c>Europe/Berlin</c>; null for the zone of this machine.</param>
internal sealed class ShopClock(string? zone) : TimeProvider
{
    public override TimeZoneInfo LocalTimeZone { get; } =
        zone is null ? TimeZoneInfo.Local : TimeZoneInfo.FindSystemTimeZoneById(zone);
}
