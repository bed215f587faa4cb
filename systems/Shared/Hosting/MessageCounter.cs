namespace Ordo.Systems.Shared.Hosting;

/// <summary>Counts the messages that this process sends and receives. The benchmarks read the count.</summary>
internal static class MessageCounter
{
    private static long _count;

    public static long Count => Interlocked.Read(ref _count);

    public static void Increment() => Interlocked.Increment(ref _count);
}
