using System.Net;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Access;

/// <summary>Tests the ownership, permissions and quotas of leases and locks.</summary>
public sealed class LockAccessTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1)
    {
        // With so little memory, one percent of the budget holds only a few hundred leases.
        ConfigureOptions = options => options with { MemoryBytes = 128 * 1024 * 1024 },
    };

    private TestApiClient _api = null!;
    private (string, string) _admin;
    private (string, string) _alice;
    private (string, string) _bob;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _admin = await CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
        _alice = await CreateUserAndGetAuthHeaderAsync(_api, "alice", "write", _admin);
        _bob = await CreateUserAndGetAuthHeaderAsync(_api, "bob", "write", _admin);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_user_cannot_use_or_end_the_lease_of_another_user()
    {
        var (lease, _) = await _api.HoldLockAsync("job", _alice);

        await _api.AssertLeaseNotFoundAsync(lease, "job", _bob);
        AssertError(403, "forbidden", await _api.PostAsync($"/v1/leases/{lease}/revoke", _bob));

        var leases = AssertOk(await _api.SendAsync("GET", "/v1/leases", headers: _bob))["leases"]!;
        var listed = Assert.Single(leases.AsArray())!;
        Assert.Equal(("alice", 1), ((string)listed["user"]!, (int)listed["lockCount"]!));
    }

    [Fact]
    public async Task An_admin_who_closes_the_lease_of_another_user_revokes_it()
    {
        var (lease, _) = await _api.HoldLockAsync("job", _alice);

        AssertNoContent(await _api.DeleteAsync($"/v1/leases/{lease}", _admin));

        await _api.AssertLeaseNotFoundAsync(lease, "job", _alice);
        Assert.Equal(1, (int)(await _api.GetLockAsync("job", _admin))["revokedHolderCount"]!);
    }

    [Fact]
    public async Task Permissions_apply_to_the_name_of_the_lock()
    {
        AssertOk(
            await _api.PatchAsync(
                "/v1/users/alice",
                """{"permissions":{"write":["own."],"read":["shared."]}}""",
                _admin
            )
        );

        var (lease, _) = await _api.HoldLockAsync("own.job", _alice);
        await _api.GetLockAsync("shared.job", _alice);

        AssertError(403, "forbidden", await _api.PostAsync($"/v1/locks/shared.job/acquire?leaseId={lease}", _alice));
        AssertError(403, "forbidden", await _api.SendAsync("GET", "/v1/locks/other.job", headers: _alice));
    }

    [Fact]
    public async Task A_waiter_whose_user_is_revoked_does_not_keep_the_lock()
    {
        var holder = await _api.HoldLockAsync("job", _alice);
        var waiter = await _api.JoinQueueAsync("job", _bob);

        AssertNoContent(await _api.DeleteAsync("/v1/users/bob", _admin));
        await _api.DeleteAsync($"/v1/leases/{holder.Lease}", _alice);

        Assert.Equal(HttpStatusCode.Unauthorized, (await waiter.Response).Status);
        Assert.Empty((await _api.GetLockAsync("job", _admin))["holders"]!.AsArray());
    }

    [Fact]
    public async Task A_user_over_its_quotas_gets_409_until_it_ends_a_lease()
    {
        AssertOk(await _api.PatchAsync("/v1/users/alice", """{"quotaPercent":1}""", _admin));
        var lease = await _api.GrantLeaseAsync(_alice);
        for (var i = 0; i < 10; i++)
        {
            AssertOk(await _api.PostAsync($"/v1/locks/job-{i}/acquire?leaseId={lease}", _alice));
        }

        var leaseCount = 0;
        while ((await _api.RequestLeaseAsync(3600, _alice)).Status == HttpStatusCode.Created)
        {
            Assert.True(++leaseCount < 1000, "The user's memory quota was never reached.");
        }

        // A lock may be smaller than a lease, and fit into the remaining space.
        for (var i = 10; i < 20; i++)
        {
            await _api.PostAsync($"/v1/locks/job-{i}/acquire?leaseId={lease}", _alice);
        }

        AssertError(409, "quota-exceeded", await _api.RequestLeaseAsync(3600, _alice));
        AssertError(409, "quota-exceeded", await _api.PostAsync($"/v1/locks/extra/acquire?leaseId={lease}", _alice));
        AssertOk(await _api.PostAsync($"/v1/leases/{lease}/keep-alive", _alice));
        await _api.HoldLockAsync("extra", _bob);

        await _api.DeleteAsync($"/v1/leases/{lease}", _alice);
        await _api.HoldLockAsync("job-0", _alice);
    }
}
