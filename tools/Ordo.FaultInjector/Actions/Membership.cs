namespace Ordo.FaultInjector;

/// <summary>Changes the membership as the runbooks describe.</summary>
internal static class Membership
{
    private const string EventKind = "membership change";
    private const string MembersPath = "/v1/cluster/members";

    /// <summary>Adds or removes one member.</summary>
    public static Task ResizeAsync(ActionContext context) =>
        context.Cluster.Members.Count switch
        {
            Cluster.MinMembers => AddAsync(context),
            Cluster.MaxMembers => RemoveAsync(context),
            _ => context.Random.OneIn(3) ? AddAsync(context) : RemoveAsync(context),
        };

    public static Task ReplaceAsync(ActionContext context) => ReplaceAsync(context, context.PickMember());

    /// <summary>Erases the disk of a member, and lets its host rejoin.</summary>
    public static async Task ReplaceAsync(ActionContext context, Member member)
    {
        var start = context.Now;
        var cluster = context.Cluster;
        var host = member.Host;
        await ProcessFaults.KillAsync(context, host, host.Disk.EraseAsync);
        await RequestAsync(context, HttpMethod.Post, $"{MembersPath}/{member.Id}/replace", cluster.Members);
        context.Record(EventKind, $"replaced member {member.Id} on {host}", start);
    }

    private static async Task AddAsync(ActionContext context)
    {
        var start = context.Now;
        var cluster = context.Cluster;
        var host = cluster.Hosts.Except(cluster.Members.Select(member => member.Host)).First();
        var added = cluster.CreateMember(host);
        cluster.Members = [.. cluster.Members, added];
        cluster.Configure(added);
        await host.Server.RestartAsync(Signal.Kill);
        var path = $"{MembersPath}?peerAddress={host.Address}:{Host.PeerPort}";
        await RequestAsync(context, HttpMethod.Post, path, cluster.Members);
        context.Run.History.AddChange("member.add", $"{added.Id}", cluster.Number);
        context.Record(EventKind, $"added member {added.Id} on {host}", start);
    }

    private static async Task RemoveAsync(ActionContext context)
    {
        var start = context.Now;
        var cluster = context.Cluster;
        var removed = context.PickMember();
        List<Member> remaining = [.. cluster.Members.Except([removed])];
        await RequestAsync(context, HttpMethod.Delete, $"{MembersPath}/{removed.Id}", remaining);
        context.Run.History.AddChange("member.remove", $"{removed.Id}", cluster.Number);

        // The removed member runs until the faults end, and must not disturb the others.
        await context.FaultsEnded;

        cluster.Members = remaining;
        await cluster.DecommissionAsync(removed.Host);
        context.Record(EventKind, $"removed member {removed.Id} on {removed.Host}", start);
    }

    /// <summary>
    /// Repeats a request until it succeeds, or an attempt with a lost reply turns out to have succeeded.
    /// </summary>
    private static Task RequestAsync(
        ActionContext context,
        HttpMethod method,
        string path,
        IReadOnlyList<Member> expected
    )
    {
        var probe = context.Run.Probe;
        var isRetry = false;
        return Retry.UntilSuccessAsync($"The membership change {method} {path}", SendAsync, context.Deadline);

        async Task SendAsync()
        {
            if (
                isRetry
                && context.FaultsEnded.IsCompleted
                && await RequestErrors.TryAsync(() => probe.CheckAsync(expected))
            )
            {
                return;
            }

            isRetry = true;

            // HttpClient would silently resend a request without a body.
            await probe.Api.SendAsync(method, path, new { });
        }
    }
}
