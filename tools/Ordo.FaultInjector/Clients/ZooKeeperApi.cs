using System.Net;
using System.Text;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector;

/// <summary>
/// Uses one ZooKeeper session at a time. After a failure, the next request resumes the session on a random member. This
/// class is not thread-safe.
/// </summary>
internal sealed class ZooKeeperApi(Cluster cluster, User user) : IApi
{
    private static readonly ConnectRequest NewSession = new() { TimeoutMs = 10_000 };

    private ConnectRequest _connectRequest = NewSession;
    private ZkConnection? _connection;

    public async Task<Reply> WriteAsync(Write write)
    {
        var reply = await SendAsync(ZkRequest.SetData(write.Counter.Name, write.Data));
        return new Reply(reply.Stat.Version, reply.Stat.Mzxid);
    }

    public async Task<Reply> ReadAsync(Counter counter)
    {
        await SendAsync(ZkRequest.Sync());
        var reply = await SendAsync(ZkRequest.GetData(counter.Name));
        return new Reply(reply.Stat.Version, WriteId: Encoding.UTF8.GetString(reply.Data ?? []));
    }

    /// <summary>Returns the current connection, and opens one if there is none.</summary>
    public async Task<ZkConnection> ConnectAsync()
    {
        try
        {
            return _connection ?? await OpenConnectionAsync();
        }
        catch (Exception error) when (RequestErrors.Classify(error) is (_, Code: null))
        {
            throw new ErrorResponseException("unavailable", $"The client could not connect. {error.Message}");
        }
    }

    public async Task<ZkReply> SendAsync(ZkRequest request)
    {
        var connection = await ConnectAsync();
        try
        {
            var reply = await connection.SendAsync(request).WaitAsync(IApi.Timeout);
            return reply.Error switch
            {
                ZkError.Ok => reply,
                ZkError.ConnectionLoss or ZkError.SessionExpired or ZkError.SessionMoved => throw new IOException(
                    $"{reply.Error}"
                ),
                _ => throw new ErrorResponseException($"{reply.Error}", $"{request} failed."),
            };
        }
        catch
        {
            await DisconnectAsync();
            throw;
        }
    }

    /// <summary>Drops the connection, but keeps the session.</summary>
    public async Task DisconnectAsync()
    {
        if (_connection is { } connection)
        {
            _connection = null;
            await connection.DisposeAsync();
            _connectRequest = connection.Session.SessionId == 0 ? NewSession : connection.ResumeRequest;
        }
    }

    public async ValueTask DisposeAsync() => await DisconnectAsync();

    private async Task<ZkConnection> OpenConnectionAsync()
    {
        var host = cluster.PickHost();
        using var timeout = new CancellationTokenSource(IApi.Timeout);
        _connection = await ZkConnection.ConnectAsync(
            Host.ZooKeeperPort,
            _connectRequest,
            tls: cluster.Certificates.CreateClientOptions(host),
            address: IPAddress.Parse(host.Address),
            cancellationToken: timeout.Token
        );
        await SendAsync(ZkRequest.Auth("digest", $"{user.Name}:{user.Token}"));
        return _connection;
    }
}
