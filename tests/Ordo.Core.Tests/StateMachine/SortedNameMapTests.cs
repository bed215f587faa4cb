using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class SortedNameMapTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(5000)]
    public void Listing_is_sorted_after_any_number_of_changes(int changesPerListing)
    {
        var random = new SeededRandom(1);
        var map = new SortedNameMap<string>();
        var model = new SortedSet<string>(StringComparer.Ordinal);
        for (var listing = 0; listing < 20; listing++)
        {
            for (var change = 0; change < changesPerListing; change++)
            {
                var name = $"{random.Next(changesPerListing)}";
                if (model.Add(name))
                {
                    map.Add(name, name);
                }
                else
                {
                    model.Remove(name);
                    map.Remove(name);
                }
            }

            Assert.Equal(model, map.EnumerateAfter(""));
        }
    }
}
