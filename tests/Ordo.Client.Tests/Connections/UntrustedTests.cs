using Ordo.Client.Tests.Members;

namespace Ordo.Client.Tests.Connections;

/// <summary>
/// Members that cannot be spoken to in TLS are no fault that passes: a caller hears of it at once, and the next one
/// tries again.
/// </summary>
public sealed class UntrustedTests
{
    [Fact]
    public async Task Calls_end_at_once_when_no_member_is_trusted()
    {
        await using var one = await FakeMember.StartAsync(new FakeCluster());
        await using var two = await FakeMember.StartAsync(new FakeCluster());
        await using var client = World.ClientOf(Secure(one, two));
        Assert.StartsWith(
            "No member is trusted: ",
            (
                await Assert.ThrowsAsync<OrdoNotDoneException>(async () => await client.Sequence("orders").NextAsync())
            ).Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "No member is trusted: ",
            (await Assert.ThrowsAsync<OrdoNotDoneException>(() => client.Sequence("orders").GetAsync())).Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "No member is trusted: ",
            (await Assert.ThrowsAsync<OrdoNotDoneException>(() => client.Sequence("orders").RemoveAsync())).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task One_that_is_trusted_is_enough()
    {
        await using var one = await FakeMember.StartAsync(new FakeCluster());
        await using var two = await FakeMember.StartAsync(new FakeCluster());
        var options = Secure(one);
        options.Endpoints.Add(two.Address);
        await using var client = World.ClientOf(options);
        for (var call = 1; call <= 10; call++)
        {
            Assert.Equal(call, await client.Sequence("orders").NextAsync());
            two.BreakConnections();
        }
    }

    /// <summary>The members speak cleartext, which is no TLS that anybody trusts.</summary>
    private static OrdoClientOptions Secure(params ReadOnlySpan<FakeMember> members)
    {
        var options = World.Options();
        foreach (var member in members)
        {
            options.Endpoints.Add($"https://127.0.0.1:{member.Port}");
        }

        return options;
    }
}
