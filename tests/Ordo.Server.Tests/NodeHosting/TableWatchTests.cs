namespace Ordo.Node.Hosting.Tests;

public sealed class TableWatchTests
{
    [Fact]
    public void A_table_that_fills_is_told_once_at_80_percent_and_again_after_half_of_it_was_free()
    {
        var watch = new TableWatch(1_000_000);
        int[] counts =
        [
            0,
            799_999,
            800_000,
            900_000,
            799_999,
            1_000_000,
            500_001,
            800_000,
            500_000,
            799_999,
            850_000,
            850_001,
        ];
        Assert.Equal([800_000, 850_000], counts.Where(watch.IsDue));
    }
}
