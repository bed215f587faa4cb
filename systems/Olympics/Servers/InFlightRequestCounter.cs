using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>
/// Counts the requests in progress. The database server reports this count as its load in an election.
/// </summary>
internal sealed class InFlightRequestCounter
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Wraps a handler, so that <see cref="Count"/> includes its calls while they run.</summary>
    public RpcHandler WrapHandler(RpcHandler method) =>
        async arguments =>
        {
            Interlocked.Increment(ref _count);
            try
            {
                return await method(arguments);
            }
            finally
            {
                Interlocked.Decrement(ref _count);
            }
        };
}
