using Ordo.Client.Connections;

namespace Ordo.Client.Tests.Connections;

/// <summary>Tests member selection and reconnection delays.</summary>
public sealed class MemberSelectorTests
{
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(2);

    [Fact]
    public void Member_that_has_failed_is_not_chosen_while_a_healthy_one_is_available()
    {
        var (frozen, healthy) = (new Uri("http://frozen:1"), new Uri("http://healthy:1"));
        var selector = new MemberSelector(new Random(1), maxBackoff: TimeSpan.FromSeconds(2));
        selector.AddMember(frozen);
        selector.AddMember(healthy);
        selector.RecordDisconnect(frozen, TimeSpan.Zero);

        var afterBackoff = TimeSpan.FromSeconds(1);
        Assert.All(Enumerable.Range(0, 20), _ => Assert.Equal(healthy, selector.SelectNext(afterBackoff)?.Address));
    }

    [Fact]
    public void Clients_are_distributed_evenly_across_members()
    {
        var counts = Enumerable
            .Range(0, 3000)
            .Select(seed => CreateSelector(new Random(seed)).SelectNext(TimeSpan.Zero)!.Value.Address.Port)
            .CountBy(port => port)
            .ToList();
        Assert.Equal(3, counts.Count);
        Assert.All(counts, count => Assert.InRange(count.Value, 800, 1200));
    }

    [Fact]
    public void Prefers_a_member_that_has_not_failed()
    {
        var selector = CreateSelector(new Random(1));
        for (var i = 0; i < 2; i++)
        {
            var (address, delay) = selector.SelectNext(TimeSpan.Zero)!.Value;
            Assert.Equal(TimeSpan.Zero, delay);
            selector.RecordFailure(address, TimeSpan.Zero);
        }

        var third = selector.SelectNext(TimeSpan.Zero)!.Value.Address;
        Assert.All(Enumerable.Range(0, 20), _ =>
            Assert.Equal(third, selector.SelectNext(TimeSpan.Zero)!.Value.Address)
        );
    }

    [Fact]
    public void Backoff_grows_to_the_maximum_with_jitter()
    {
        var delays = Enumerable.Range(0, 200).Select(seed => GetBackoffDelays(new Random(seed), failures: 12)).ToList();
        for (var failure = 0; failure < 12; failure++)
        {
            var bound = Math.Min(20 * Math.Pow(2, failure), MaxBackoff.TotalMilliseconds);
            Assert.All(delays, clientDelays => Assert.InRange(clientDelays[failure], bound / 2, bound));
            Assert.True(delays.Select(clientDelays => clientDelays[failure]).Distinct().Count() > 190);
        }
    }

    [Fact]
    public void Success_resets_the_backoff()
    {
        var selector = new MemberSelector(new Random(1), MaxBackoff);
        var address = new Uri("http://a:1");
        selector.AddMember(address);
        RecordFailures(selector, address, 10);
        selector.RecordSuccess(address);
        Assert.Equal(TimeSpan.Zero, selector.SelectNext(TimeSpan.Zero)!.Value.Delay);
        selector.RecordFailure(address, TimeSpan.Zero);
        Assert.InRange(selector.SelectNext(TimeSpan.Zero)!.Value.Delay.TotalMilliseconds, 10, 20);
    }

    [Fact]
    public void Reconnects_after_a_disconnect_are_jittered()
    {
        var delays = Enumerable
            .Range(0, 500)
            .Select(seed =>
            {
                var selector = CreateSelector(new Random(seed));
                // The first connection has no delay.
                Assert.Equal(TimeSpan.Zero, selector.SelectNext(TimeSpan.Zero)!.Value.Delay);
                selector.RecordDisconnect(selector.Addresses.First(), TimeSpan.FromSeconds(5));
                var (address, delay) = selector.SelectNext(TimeSpan.FromSeconds(5))!.Value;
                Assert.NotEqual(selector.Addresses.First(), address);
                Assert.Equal(TimeSpan.Zero, selector.SelectNext(TimeSpan.FromSeconds(6))!.Value.Delay);
                return delay.TotalMilliseconds;
            })
            .ToList();
        Assert.All(delays, delay => Assert.InRange(delay, 0, 20));
        Assert.All(Enumerable.Range(0, 4), quarter =>
            Assert.InRange(delays.Count(delay => (int)(delay / 5.001) == quarter), 80, 170)
        );
    }

    [Fact]
    public void Never_selects_an_excluded_member()
    {
        var selector = CreateSelector(new Random(1));
        foreach (var address in selector.Addresses.ToList())
        {
            Assert.False(selector.AreAllMembersExcluded);
            selector.ExcludeMember(address);
        }

        Assert.True(selector.AreAllMembersExcluded);
        Assert.Null(selector.SelectNext(TimeSpan.Zero));
    }

    [Theory]
    [InlineData("127.0.0.1:7410", "http://127.0.0.1:7410/")]
    [InlineData("http://a.example:80", "http://a.example/")]
    [InlineData("https://a.example:7410/", "https://a.example:7410/")]
    [InlineData("[::1]:7410", "http://[::1]:7410/")]
    public void Parses_an_address_with_host_and_port(string text, string address)
    {
        Assert.True(MemberAddress.TryParse(text, out var uri));
        Assert.Equal(address, uri.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData(null)]
    [InlineData("localhost")]
    [InlineData("http://localhost")]
    [InlineData("ftp://localhost:7410")]
    [InlineData("localhost:7410/v1")]
    [InlineData("localhost:99999")]
    [InlineData("user@localhost:7410")]
    public void Rejects_an_invalid_address(string? text) => Assert.False(MemberAddress.TryParse(text, out _));

    private static MemberSelector CreateSelector(Random random)
    {
        var selector = new MemberSelector(random, MaxBackoff);
        foreach (var port in new[] { 1, 2, 3 })
        {
            selector.AddMember(new Uri($"http://a:{port}"));
        }

        return selector;
    }

    private static List<double> GetBackoffDelays(Random random, int failures)
    {
        var selector = new MemberSelector(random, MaxBackoff);
        var address = new Uri("http://a:1");
        selector.AddMember(address);
        return
        [
            .. Enumerable
                .Range(0, failures)
                .Select(_ =>
                {
                    selector.RecordFailure(address, TimeSpan.Zero);
                    return selector.SelectNext(TimeSpan.Zero)!.Value.Delay.TotalMilliseconds;
                }),
        ];
    }

    private static void RecordFailures(MemberSelector selector, Uri address, int times)
    {
        for (var i = 0; i < times; i++)
        {
            selector.RecordFailure(address, TimeSpan.Zero);
        }
    }
}
