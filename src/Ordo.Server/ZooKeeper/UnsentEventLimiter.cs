namespace Ordo.Server.ZooKeeper;

/// <summary>Limits the memory of the watch events that all connections have yet to send. It is thread-safe.</summary>
/// <remarks>
/// Once half of the memory is in use, a connection may grow only up to an equal share of that half. The memory that
/// remains is thus kept for short queues, and the clients that do not read are disconnected first.
/// </remarks>
internal sealed class UnsentEventLimiter(long maxBytes)
{
    private long _totalBytes;
    private int _accountCount;

    public Account OpenAccount()
    {
        Interlocked.Increment(ref _accountCount);
        return new Account(this);
    }

    private bool Allows(long accountBytes, long addedBytes)
    {
        var totalBytes = _totalBytes + addedBytes;
        var isWithinShare = accountBytes + addedBytes <= maxBytes / 2 / _accountCount;
        return totalBytes <= (isWithinShare ? maxBytes : maxBytes / 2);
    }

    /// <summary>The memory of one connection. Disposing of the account releases all of it.</summary>
    public sealed class Account(UnsentEventLimiter limiter) : IDisposable
    {
        private long _bytes;

        public bool TryReserve(long bytes)
        {
            if (!limiter.Allows(_bytes, bytes))
            {
                return false;
            }

            Add(bytes);
            return true;
        }

        public void Release(long bytes) => Add(-bytes);

        public void Dispose()
        {
            Release(_bytes);
            Interlocked.Decrement(ref limiter._accountCount);
        }

        private void Add(long bytes)
        {
            Interlocked.Add(ref _bytes, bytes);
            Interlocked.Add(ref limiter._totalBytes, bytes);
        }
    }
}
