namespace Ordo.Client.Connections;

/// <summary>Limits the subscriptions and the calls that wait for messages. It is thread-safe.</summary>
/// <remarks>
/// Together with the 500 polls of the <see cref="LongPollInvoker"/>, these calls fit into one connection to a member.
/// The two limits also bound the number of connections that the <see cref="LongCallRouter"/> opens to a proxy.
/// </remarks>
internal sealed class MessageWaitLimit(IClientTransport transport)
{
    public const int MaxWaits = 400;

    private int _count;

    /// <summary>Counts one wait until the result is disposed.</summary>
    /// <returns>Null for an embedded member, which needs no limit.</returns>
    /// <exception cref="OrdoRejectedException">The limit is reached.</exception>
    public IDisposable? Enter()
    {
        if (!transport.SupportsFailover)
        {
            return null;
        }

        if (Interlocked.Increment(ref _count) > MaxWaits)
        {
            Interlocked.Decrement(ref _count);
            throw new OrdoRejectedException(
                OrdoErrorCode.QuotaExceeded,
                $"This client has reached its limit of {MaxWaits} subscriptions, consumers and other calls that wait "
                    + "for messages. End one of them, share a subscription among readers, or create another client."
            );
        }

        return new Wait(this);
    }

    private sealed class Wait(MessageWaitLimit limit) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref limit._count);
    }
}
