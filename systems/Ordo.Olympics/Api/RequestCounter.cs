namespace Ordo.Olympics.Api;

/// <summary>Counts the requests in progress, which are the database's load in an election.</summary>
internal sealed class RequestCounter
{
    private int _inProgress;

    public int InProgress => Volatile.Read(ref _inProgress);

    /// <summary>Returns a method that is counted while it runs.</summary>
    public RpcHandler WrapHandler(RpcHandler method) =>
        async arguments =>
        {
            Interlocked.Increment(ref _inProgress);
            try
            {
                return await method(arguments);
            }
            finally
            {
                Interlocked.Decrement(ref _inProgress);
            }
        };
}
