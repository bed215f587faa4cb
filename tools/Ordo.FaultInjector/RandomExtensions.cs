namespace Ordo.FaultInjector;

internal static class RandomExtensions
{
    public static T Pick<T>(this Random random, params IReadOnlyList<T> items) => items[random.Next(items.Count)];

    public static bool OneIn(this Random random, int count) => random.Next(count) == 0;

    public static TimeSpan Milliseconds(this Random random, int min, int max) =>
        TimeSpan.FromMilliseconds(random.Next(min, max));

    public static T[] Shuffled<T>(this Random random, IEnumerable<T> items)
    {
        var array = items.ToArray();
        random.Shuffle(array);
        return array;
    }
}
