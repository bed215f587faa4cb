namespace Ordo.FaultInjector.Hostile;

internal enum Verdict
{
    Accepted,

    /// <summary>The caller lacks credentials or a permission.</summary>
    Denied,

    /// <summary>The member replied with any other error.</summary>
    Rejected,

    /// <summary>The reply had not ended when the caller gave up.</summary>
    Open,

    /// <summary>The member reset the stream or closed the connection.</summary>
    Dropped,
}

internal readonly record struct Answer(Verdict Verdict, long Bytes = 0, int Code = 0);

/// <summary>A connection that sends encoded requests concurrently, and decodes only the status of a reply.</summary>
internal abstract class HostileConnection : IDisposable
{
    /// <summary>Receives the bytes that are discarded, so all connections can share it.</summary>
    protected static readonly byte[] Discarded = new byte[65_536];

    /// <summary>Creates a connection for requests of the same role and protocol. It connects on first use.</summary>
    public static HostileConnection Create(Scene scene, Ports member, HostileRequest request, Behavior behavior) =>
        request.Payload is HttpPayload
            ? new HttpConnection(
                scene.CreateHttpClient(member, scene.Accounts.GetValueOrDefault(request.Role)?.Token),
                behavior
            )
            : new SocketConnection(scene, member, request.Role, behavior);

    public async Task<Answer> SendAsync(Payload payload, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        try
        {
            return await ExchangeAsync(payload, deadline.Token);
        }
        catch (Exception error) when (error is ObjectDisposedException || RequestErrors.Classify(error) is not null)
        {
            return new Answer(deadline.IsCancellationRequested ? Verdict.Open : Verdict.Dropped);
        }
    }

    /// <summary>Connects ahead of the first request.</summary>
    public abstract Task OpenAsync(Payload payload);

    public abstract bool IsUsableAfter(Answer answer);

    public abstract void Dispose();

    protected static async Task<long> DrainAsync(Stream stream, CancellationToken cancellationToken)
    {
        long total = 0;
        while (await stream.ReadAsync(Discarded, cancellationToken) is > 0 and var count)
        {
            total += count;
        }

        return total;
    }

    protected abstract Task<Answer> ExchangeAsync(Payload payload, CancellationToken cancellationToken);
}
