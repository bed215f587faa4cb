using Ordo.Client;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests the client library against a real member whose response is lost.</summary>
[Kind(TestKind.RealTime)]
public sealed class LostResponseTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ids_retried_after_a_lost_response_are_not_marked_as_replayed()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        await using var proxy = new ResponseDroppingProxy(cluster.MemberConfigEntries[0].ApiPort);
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [proxy.ListenAddress],
                Timeout = TimeSpan.FromMinutes(1),
                StallTimeout = TimeSpan.FromMinutes(1),
            }
        );
        var invoices = client.GetSequence("invoices");
        Assert.Equal(1, await invoices.NextAsync(TestCancellationToken));

        proxy.StartDroppingResponses();
        var pending = invoices.NextRangeAsync(1, "order-1", TestCancellationToken).AsTask();
        while ((long)(await api.GetAsync("/v1/sequences/invoices")).BodyJson["lastId"]! < 2)
        {
            // Keep polling until the member has issued ID 2, so that only the response is lost when the connection
            // breaks.
        }

        proxy.BreakConnections();
        var issued = await pending;
        Assert.Equal((2, false), (issued.First, issued.Replayed));
        var retried = await invoices.NextRangeAsync(1, "order-1", TestCancellationToken);
        Assert.Equal(
            (issued, true, issued.KeyRetentionEndsAt),
            (retried, retried.Replayed, retried.KeyRetentionEndsAt)
        );
    }
}
