namespace Ordo.Olympics.Api;

/// <summary>Counts the requests in progress, which are the database's load in an election.</summary>
internal sealed class InFlightRequestCounter
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns a method that is counted while it runs.</summary>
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
