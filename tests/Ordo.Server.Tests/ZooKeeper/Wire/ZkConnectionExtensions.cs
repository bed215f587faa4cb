using System.Net.Security;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

internal static class ZkConnectionExtensions
{
    public static Task<ZkConnection> ConnectAsync(
        int port,
        ConnectRequest? request,
        bool ping,
        SslClientAuthenticationOptions? tls = null
    ) => ZkConnection.ConnectAsync(port, request, ping, tls, address: null, TestContext.Current.CancellationToken);

    /// <summary>Sends the requests in a pipeline, asserts that all succeed, and returns the last reply.</summary>
    public static async Task<ZkReply> SucceedsAsync(
        this ZkConnection connection,
        params IEnumerable<ZkRequest> requests
    )
    {
        var replies = await Task.WhenAll(requests.Select(connection.SendAsync));
        Assert.All(replies, reply => reply.EnsureSuccess());
        return replies[^1];
    }

    /// <summary>Asserts that each request fails with the error.</summary>
    public static async Task FailsAsync(
        this ZkConnection connection,
        ZkError error,
        params IEnumerable<ZkRequest> requests
    )
    {
        foreach (var request in requests)
        {
            var reply = await connection.SendAsync(request);
            Assert.True(reply.Error == error, $"{request} returned {reply.Error} instead of {error}.");
        }
    }

    public static async Task<Stat> GetStatAsync(this ZkConnection connection, string path) =>
        (await connection.SucceedsAsync(Exists(path))).Stat;

    /// <summary>Returns the events of all changes that the server has applied. They precede the next reply.</summary>
    public static async Task<string[]> ReceiveEventsAsync(this ZkConnection connection)
    {
        await connection.SucceedsAsync(Exists("/"));
        return [.. connection.DrainEvents().Select(watched => watched.ToString())];
    }

    /// <summary>Waits until the server closes the connection, and asserts that it sent no unexpected reply.</summary>
    public static async Task ClosesAsync(this ZkConnection connection) =>
        Assert.IsType<IOException>(await connection.Closed.WaitAsync(Eventually.DefaultTimeout));
}
