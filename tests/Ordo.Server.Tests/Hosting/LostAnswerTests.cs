using Ordo.Client;

namespace Ordo.Server.Tests.Hosting;

/// <summary>The client library and a real member, between which an answer is lost.</summary>
public sealed class LostAnswerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ids_whose_answer_was_lost_are_no_repeated_ones()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        var api = cluster.Api(1);
        await using var way = new AnswerLoser(cluster.Members[0].ApiPort);
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [way.Address],
                Timeout = TimeSpan.FromMinutes(1),
                StallTimeout = TimeSpan.FromMinutes(1),
            }
        );
        var invoices = client.Sequence("invoices");
        Assert.Equal(1, await invoices.NextAsync(Cancellation));

        way.Lose();
        var asked = invoices.NextAsync(1, "order-1", Cancellation).AsTask();
        while ((long)(await api.GetAsync("/v1/sequences/invoices")).Json["last"]! < 2)
        {
            // The member has not given the id yet.
        }

        way.Break();
        var given = await asked;
        Assert.Equal((2, false), (given.First, given.Repeated));
        Assert.Equal(given with { Repeated = true }, await invoices.NextAsync(1, "order-1", Cancellation));
    }
}
