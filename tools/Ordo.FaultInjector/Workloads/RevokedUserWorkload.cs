using System.Security.Cryptography;
using System.Text;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Creates admins and revokes them again, while the revoked admins keep trying to get in.</summary>
/// <remarks>One instance serves the whole run, so that the attempts continue after a restore.</remarks>
internal sealed class RevokedUserWorkload
{
    /// <summary>
    /// The number of admins that exist at once. Each then lives long enough to be in the snapshot from which a member
    /// restarts.
    /// </summary>
    private const int AdminCount = 20;

    private int _userCount;
    private volatile User[] _revoked = [];

    public async Task RunAsync(WorkloadClient client)
    {
        await using var admin = new DotNetApi(client.Cluster, client.Cluster.Admin);
        var granted = new Queue<User>();
        var intruders = client.Cluster.Hosts.Select(host => IntrudeAsync(client, host));
        await Task.WhenAll([
            client.RepeatAsync(() => GrantAndRevokeAsync(client, admin.Client.Admin, granted)),
            .. intruders,
        ]);
    }

    /// <summary>
    /// Returns whether the user had access before the revocation, without which the test proves nothing.
    /// </summary>
    private async Task<bool> GrantAndRevokeAsync(WorkloadClient client, IOrdoAdmin admin, Queue<User> granted)
    {
        while (granted.Count < AdminCount)
        {
            var added = User.Create($"temporary-{++_userCount}");
            var options = new UserOptions
            {
                Token = added.Token,
                Permissions = new() { Admin = [""] },
            };
            await admin.CreateUserAsync(added.Name, options, client.Set.Aborted);
            client.History.AddChange("user.create", added.Name, client.Cluster.Number);
            granted.Enqueue(added);
        }

        // A new token must be valid on every member at once.
        await using var newest = new HttpApi(client.Cluster, granted.Last());
        await client.ReadAsync(newest, client.Set.Ids);

        var user = granted.Dequeue();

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
        await Task.Delay(Random.Shared.Milliseconds(0, 1_000), client.Set.Aborted);

        if (!await admin.DeleteUserAsync(user.Name, client.Set.Aborted))
        {
            throw new InvalidOperationException($"The cluster has lost the user {user.Name}.");
        }

        client.History.Add(new Revocation(user.Name, client.History.Now));
        client.History.AddChange("user.delete", user.Name, client.Cluster.Number);
        _revoked = [.. _revoked, user];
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
    /// <remarks>
    /// The intruder keeps its user until the host has rejected that user. While a member is down or isolated, that is
    /// the first user whose revocation the member has missed, and which it may still trust.
    /// </remarks>
    private async Task IntrudeAsync(WorkloadClient client, Host host)
    {
        await using var api = new HttpApi(client.Cluster, User.Create("nobody"));
        var next = Math.Max(_revoked.Length - 1, 0);
        while (!client.Set.IsStopping)
        {
            await client.Set.PauseAsync();
            var revoked = _revoked;
            if (revoked.Length == 0 || host.Server.Command is null)
            {
                continue;
            }

            var user = revoked[Math.Min(next, revoked.Length - 1)];
            api.User = user;
            var grant = new
            {
                TokenSha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(user.Token))),
                Permissions = new { Admin = (string[])[""] },
            };
            var codes = await Task.WhenAll(
                RecordAsync(client, user, $"grant on {host}", () =>
                    api.SendAsync(HttpMethod.Put, $"/v1/users/{user.Name}", grant, host)
                ),
                RecordAsync(client, user, $"local read on {host}", () =>
                    api.GetAsync("/v1/sequences?readLevel=local", host)
                )
            );
            if (codes[0] is nameof(OrdoErrorCode.Unauthenticated) or nameof(OrdoErrorCode.TooManyFailures))
            {
                next = _revoked.Length;
            }
        }
    }

    /// <summary>Returns the error code, if the cluster responded with one.</summary>
    private static async Task<string?> RecordAsync(WorkloadClient client, User user, string request, Func<Task> send)
    {
        var start = client.History.Now;
        try
        {
            await send();
            client.History.Add(new AccessAttempt(user.Name, request, start, Accepted: true));
            return null;
        }
        catch (Exception error) when (RequestErrors.Classify(error) is var (_, code))
        {
            client.History.Add(new AccessAttempt(user.Name, request, start, Accepted: false));
            return code;
        }
    }
}
