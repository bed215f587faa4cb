namespace Ordo.Client.Tests.Fakes;

/// <summary>
/// A seeded random number generator that all threads of a client can share. Tests use its callback to observe the
/// client's execution context or to inject an exception.
/// </summary>
internal sealed class ThreadSafeRandom(int seed) : Random(seed)
{
    private readonly Lock _lock = new();

    /// <summary>Called on the client's thread whenever the client chooses a backoff delay.</summary>
    public Action OnNextDouble { get; set; } = () => { };

    public override int Next(int maxValue)
    {
        lock (_lock)
        {
            return base.Next(maxValue);
        }
    }

    public override double NextDouble()
    {
        OnNextDouble();
        lock (_lock)
        {
            return base.NextDouble();
        }
    }
}
