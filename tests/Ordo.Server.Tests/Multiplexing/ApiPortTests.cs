using System.Net;
using System.Text.Json.Nodes;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Multiplexing;

/// <summary>Tests HTTP/1.1 and HTTP/2 on the API ports of real members.</summary>
[Kind(TestKind.RealTime)]
public sealed class ApiPortTests
{
    [Fact]
    public async Task Members_in_one_process_serve_HTTP_1_and_HTTP_2_concurrently()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        var ids = await Task.WhenAll(
            from member in cluster.MemberConfigEntries
            from version in new[] { HttpVersion.Version11, HttpVersion.Version20 }
            from i in Enumerable.Range(0, 5)
            select PostNextIdAsync(member.ApiPort, version)
        );
        Assert.Equal(Enumerable.Range(1, 30), ids.Order());
    }

    [Fact]
    public async Task Member_restarts_on_its_port_while_clients_stay_connected()
    {
        await using var cluster = new TestCluster(1);
        var port = cluster.MemberConfigEntries[0].ApiPort;
        using var http1Client = CreateHttpClient(port, HttpVersion.Version11);
        using var http2Client = CreateHttpClient(port, HttpVersion.Version20);
        for (var restart = 0; restart < 3; restart++)
        {
            await cluster.StartMemberAsync(1);
            using var idleConnection = await RawTcpConnection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
            Assert.Equal((2 * restart) + 1, await PostNextIdAsync(http1Client));
            Assert.Equal((2 * restart) + 2, await PostNextIdAsync(http2Client));
            await cluster.StopMemberAsync(1);
        }
    }

    [Fact]
    public async Task Metrics_count_evictions_under_a_limit_shared_by_both_protocols()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { MaxConnections = 3 },
        };
        await cluster.StartMemberAsync(1);
        var port = cluster.MemberConfigEntries[0].ApiPort;
        using var http1Client = CreateHttpClient(port, HttpVersion.Version11);
        using var http2Client = CreateHttpClient(port, HttpVersion.Version20);
        await PostNextIdAsync(http1Client);
        await PostNextIdAsync(http2Client);
        using var third = await RawTcpConnection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        using var fourth = await RawTcpConnection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        await third.AssertAbortedAsync();

        var metrics = await http2Client.GetStringAsync("/metrics", TestContext.Current.CancellationToken);
        Assert.Contains("\nordo_connections_rejected_total{} 1\n", metrics, StringComparison.Ordinal);
    }

    private static HttpClient CreateHttpClient(int port, Version version) =>
        TestApiClient.CreateHttpClient(new Uri($"http://{IPAddress.Loopback}:{port}"), version);

    private static async Task<int> PostNextIdAsync(int port, Version version)
    {
        using var client = CreateHttpClient(port, version);
        return await PostNextIdAsync(client);
    }

    private static async Task<int> PostNextIdAsync(HttpClient client)
    {
        using var response = await client.PostAsync(
            "/v1/sequences/a/next",
            null,
            TestContext.Current.CancellationToken
        );
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(response.IsSuccessStatusCode, text);
        return (int)JsonNode.Parse(text)!["first"]!;
    }
}
