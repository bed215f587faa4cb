using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests a client that gets its token from a callback. Only the client's clock advances.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class TokenProviderTests : IAsyncLifetime
{
    private const string AdminToken = "the-token-of-the-first-admin";

    private static readonly LockOptions Lease = new() { Ttl = TimeSpan.FromMinutes(1) };

    private readonly TestCluster _cluster = new(1, adminToken: AdminToken);
    private readonly TestClock _clock = new();
    private volatile Task<string> _token = Task.FromResult(OrdoToken.Generate());
    private OrdoClient _admin = null!;
    private OrdoClient _client = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _admin = _cluster.CreateClient(1, AdminToken);
        var user = new UserOptions
        {
            Token = await _token,
            Permissions = new() { Admin = [""] },
        };
        await _admin.Admin.CreateUserAsync("app", user, Cancellation);
        var clientOptions = new OrdoClientOptions
        {
            Endpoints = [_cluster.CreateApiClient(1).BaseAddress.Authority],
            TokenProvider = _ => new(_token),
            Timeout = TimeSpan.FromMinutes(1),
            ConnectTimeout = TimeSpan.FromSeconds(10),
            StallTimeout = TimeSpan.FromMinutes(1),
        };
        _client = new OrdoClient(ClientSettings.FromOptions(clientOptions, _clock, Random.Shared));
    }

    public async ValueTask DisposeAsync()
    {
        await _clock.SkipUntilAsync(_client.DisposeAsync().AsTask());
        await _admin.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Calls_and_the_request_stream_continue_after_each_rotation()
    {
        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(id, await _clock.RunUntilAsync(NextAsync()));
            Assert.Equal("app", (await _client.Admin.GetCurrentUserAsync(Cancellation))?.Name);
            await RotateAsync();
        }
    }

    [Fact]
    public async Task Watch_continues_after_a_rotation()
    {
        await _admin.GetTopic("news").PublishAsync("before", cancellationToken: Cancellation);
        await using var messages = _client
            .GetTopic("news")
            .WatchAsync(1, cancellationToken: Cancellation)
            .GetAsyncEnumerator(Cancellation);
        Assert.True(await messages.MoveNextAsync());

        await RotateAsync();
        await _admin.GetTopic("news").PublishAsync("after", cancellationToken: Cancellation);

        Assert.True(await _clock.RunUntilAsync(messages.MoveNextAsync().AsTask()));
        Assert.Equal("after", messages.Current.Text);
    }

    [Fact]
    public async Task Lease_is_renewed_after_a_rotation_without_other_calls()
    {
        await AssertLeaseIsRenewedAfterAsync(RotateAsync);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_and_renewals_use_the_previous_token_if_the_callback_fails(bool hangs)
    {
        await AssertLeaseIsRenewedAfterAsync(async () =>
        {
            BreakProvider(hangs);
            Assert.Equal("app", (await _clock.RunUntilAsync(_client.Admin.GetCurrentUserAsync(Cancellation)))?.Name);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_is_unavailable_until_the_callback_returns_its_first_token(bool hangs)
    {
        var validToken = _token;
        BreakProvider(hangs);

        var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => _clock.SkipUntilAsync(NextAsync()));
        if (!hangs)
        {
            Assert.Contains("The vault is sealed.", failure.Message, StringComparison.Ordinal);
        }

        _token = validToken;
        Assert.Equal(1, await _clock.RunUntilAsync(NextAsync()));
    }

    [Fact]
    public async Task Token_that_stays_invalid_is_rejected()
    {
        await NextAsync();
        await _admin.Admin.DeleteUserAsync("app", Cancellation);

        foreach (var call in new Task[] { NextAsync(), _client.Admin.GetSettingsAsync(Cancellation) })
        {
            var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => _clock.RunUntilAsync(call));
            Assert.Equal(OrdoErrorCode.Unauthenticated, rejection.ErrorCode);
        }
    }

    private Task<long> NextAsync() => _client.GetSequence("ids").NextAsync(Cancellation).AsTask();

    private void BreakProvider(bool hangs) =>
        _token = hangs
            ? new TaskCompletionSource<string>().Task
            : Task.FromException<string>(new InvalidOperationException("The vault is sealed."));

    private async Task RotateAsync()
    {
        var token = OrdoToken.Generate();
        await _admin.Admin.UpdateUserAsync("app", new() { Token = token }, Cancellation);
        _token = Task.FromResult(token);
    }

    private async Task AssertLeaseIsRenewedAfterAsync(Func<Task> change)
    {
        var held = await _client.GetLock("job", Lease).AcquireAsync(Cancellation);
        await change();
        var previous = await GetRenewalPositionAsync();

        // The client renews its lease four times per TTL.
        await _clock.SkipUntilAsync(Task.Delay(Lease.Ttl / 4, _clock, Cancellation));
        await _clock.RunUntilAsync(
            Eventually.TrueAsync("a renewal", async () => await GetRenewalPositionAsync() > previous)
        );
        Assert.True(held.IsHeld);

        async Task<ulong> GetRenewalPositionAsync()
        {
            var lease = await _cluster
                .GetHost(1)
                .ReadAsync(state => state.Leases.Find((ulong)held.LeaseId), local: true, Eventually.DefaultTimeout);
            return Assert.NotNull(lease.Value).RenewalPosition;
        }
    }
}
