using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.FaultInjector;

/// <summary>Operations on the etcd cluster, which use its JSON gateway.</summary>
internal static class EtcdOperations
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Erases an etcd server, and lets its host join as a new etcd member.</summary>
    public static async Task ReplaceServerAsync(ActionContext context)
    {
        var start = context.Now;
        var cluster = context.Cluster;
        var host = context.Random.Pick(cluster.EtcdHosts);
        var server = Cluster.GetEtcdServer(host);
        host.Server.Command = null;
        await host.Server.RestartAsync(Signal.Kill);
        Directory.Delete(server.DataDirectory, recursive: true);

        // The new server exits if the peer that it asks does not list it yet, so both peers must know of the change.
        foreach (var peer in cluster.EtcdHosts.Except([host]))
        {
            await Retry.UntilSuccessAsync(
                $"Replacing {host}",
                () => ReplaceEntryAsync(cluster, peer, server),
                context.Deadline
            );
        }

        await cluster.StartEtcdAsync(host, isJoining: true);
        await Retry.UntilSuccessAsync(
            $"Reading from {host}",
            () => PostAsync(cluster, host, "kv/range", new { key = Convert.ToBase64String("any"u8) }),
            context.Deadline
        );
        context.Record("etcd replacement", host.Name, start);
    }

    /// <summary>Raises the alarm with which etcd rejects writes at its quota, until the faults have ended.</summary>
    public static async Task RaiseNoSpaceAlarmAsync(ActionContext context)
    {
        var start = context.Now;
        await ChangeAlarmAsync(context, "ACTIVATE");
        await Task.WhenAll(context.FaultsEnded, Task.Delay(context.PickDuration()));
        await ChangeAlarmAsync(context, "DEACTIVATE");
        context.Record("etcd alarm", "NOSPACE", start);
    }

    /// <summary>Replaces a server's entry in the member list. This is safe to repeat until the server starts.</summary>
    private static async Task ReplaceEntryAsync(Cluster cluster, Host peer, EtcdServer server)
    {
        var list = await PostAsync(cluster, peer, "cluster/member/list", new { });
        var entry = list["members"]!
            .AsArray()
            .SingleOrDefault(member => (string?)member!["peerURLs"]![0] == server.PeerUrl);
        if (entry is not null)
        {
            if (entry["name"] is null)
            {
                return; // This is the new entry, which gets its name when the server starts.
            }

            await PostAsync(cluster, peer, "cluster/member/remove", new { ID = entry["ID"] });
        }

        await PostAsync(cluster, peer, "cluster/member/add", new { peerURLs = new[] { server.PeerUrl } });
    }

    private static Task ChangeAlarmAsync(ActionContext context, string action)
    {
        // The alarm affects all servers, whichever member ID it names.
        var request = new
        {
            action,
            memberID = 1,
            alarm = "NOSPACE",
        };
        var cluster = context.Cluster;
        return Retry.UntilSuccessAsync(
            $"The request to {action} the alarm",
            () => PostAsync(cluster, context.Random.Pick(cluster.EtcdHosts), "maintenance/alarm", request),
            context.Deadline
        );
    }

    private static async Task<JsonNode> PostAsync(Cluster cluster, Host host, string path, object request)
    {
        var tls = cluster.Certificates.CreateClientOptions();
        using var handler = new SocketsHttpHandler { SslOptions = tls, UseProxy = false };
        using var client = new HttpClient(handler) { Timeout = RequestTimeout };
        using var content = new StringContent(JsonSerializer.Serialize(request));
        using var response = await client.PostAsync($"{Cluster.GetEtcdServer(host).ClientUrl}/v3/{path}", content);
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(body)! : throw new HttpRequestException(body);
    }
}
