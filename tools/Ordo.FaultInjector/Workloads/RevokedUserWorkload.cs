using System.Security.Cryptography;
using System.Text;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Creates admins and revokes them again, while the revoked admins keep trying to get in.</summary>
/// <remarks>One instance serves the whole run, so that the attempts continue after a restore.</remarks>
internal sealed class RevokedUserWorkload
{
    private const int RecentUserCount = 3;

    private int _userCount;
    private volatile User[] _recentlyRevoked = [];

    public async Task RunAsync(WorkloadClient client)
    {
        await using var admin = new DotNetApi(client.Cluster, client.Cluster.Admin);
        var intruders = client.Cluster.Hosts.Select(host => IntrudeAsync(client, host));
        await Task.WhenAll([client.RepeatAsync(() => GrantAndRevokeAsync(client, admin.Client.Admin)), .. intruders]);
    }

    /// <summary>Returns whether the user had access before the revocation, without which the test proves nothing.</summary>
    private async Task<bool> GrantAndRevokeAsync(WorkloadClient client, OrdoAdmin admin)
    {
        var user = User.Create($"temporary-{++_userCount}");
        await admin.GrantAsync(
            user.Name,
            new UserPermissions { Admin = [""] },
            user.Token,
            cancellationToken: client.Set.Aborted
        );

        // These connections stay open across the revocation.
        await using var http = new HttpApi(client.Cluster, user);
        await using var grpc = new GrpcApi(client.Cluster, user);
        await using var zooKeeper = new ZooKeeperApi(client.Cluster, user);
        (IApi Api, Counter Counter)[] reads =
        [
            (http, client.Set.Ids),
            (grpc, client.Set.Ids),
            (zooKeeper, client.Set.Node),
        ];
        var authorized = await Task.WhenAll(reads.Select(read => client.ReadAsync(read.Api, read.Counter)));
        await Task.Delay(Random.Shared.Milliseconds(0, 1_500), client.Set.Aborted);

        await admin.RevokeAsync(user.Name, client.Set.Aborted);
        client.History.Add(new Revocation(user.Name, client.History.Now));
        _recentlyRevoked = [user, .. _recentlyRevoked.Take(RecentUserCount - 1)];
        await Task.WhenAll(
            reads.Select(read =>
                RecordAsync(client, user, $"read with {read.Api.GetType().Name}", () =>
                    read.Api.ReadAsync(read.Counter)
                )
            )
        );
        return authorized.All(attempt => attempt.Outcome == Outcome.Ok);
    }

    /// <summary>Sends requests to one host, so that some arrive just after its member has restarted.</summary>
    private async Task IntrudeAsync(WorkloadClient client, Host host)
    {
        await using var api = new HttpApi(client.Cluster, User.Create("nobody"));
        while (!client.Set.IsStopping)
        {
            await client.Set.PauseAsync();
            if (_recentlyRevoked.Length == 0 || host.Server.Command is null)
            {
                continue;
            }

            var user = Random.Shared.Pick(_recentlyRevoked);
            api.User = user;
            var grant = new
            {
                TokenSha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(user.Token))),
                Admin = (string[])[""],
            };
            await Task.WhenAll(
                RecordAsync(client, user, $"grant on {host}", () =>
                    api.SendAsync(HttpMethod.Put, $"/v1/access/{user.Name}", grant, host)
                ),
                RecordAsync(client, user, $"local read on {host}", () => api.GetAsync("/v1/sequences?read=local", host))
            );
        }
    }

    private static async Task<bool> RecordAsync(WorkloadClient client, User user, string request, Func<Task> send)
    {
        var start = client.History.Now;
        var accepted = await RequestErrors.TryAsync(send);
        client.History.Add(new AccessAttempt(user.Name, request, start, accepted));
        return accepted;
    }
}
