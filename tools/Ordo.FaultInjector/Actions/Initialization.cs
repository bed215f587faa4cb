namespace Ordo.FaultInjector;

/// <summary>Initializes clusters during faults, and records every cluster ID that a member reports.</summary>
internal static class Initialization
{
    public const string ActionName = "init";

    private const string Rejected = "rejected";
    private const string AlreadyInitialized = "already-initialized";

    /// <summary>The ways in which <see cref="InterruptAsync"/> disturbs the creation of a cluster.</summary>
    public static IReadOnlyList<Func<ActionContext, Task>> Trials { get; } =
    [
        context => CompleteAfterFaultAsync(context, ProcessFaults.KillAsync),
        LoseDisksAsync,
        context => CompleteAfterFaultAsync(context, ProcessFaults.LosePowerAsync),
    ];

    /// <summary>Replaces the cluster with a new one, without faults.</summary>
    public static Task CreateClusterAsync(ActionContext context) =>
        CompleteAfterFaultAsync(context, _ => Task.CompletedTask);

    /// <summary>
    /// Erases the disk of a running member. The operator first tries to initialize it by mistake, and then replaces it.
    /// </summary>
    public static async Task RepeatByMistakeAsync(ActionContext context)
    {
        var start = context.Now;
        var member = context.PickMember();
        await ProcessFaults.KillAsync(context, member.Host, member.Host.Disk.EraseAsync);
        if (await RequestUntilDecidedAsync(context, member.Host) is not { Code: Rejected })
        {
            throw new InvalidOperationException($"The emptied member on {member.Host} did not refuse to initialize.");
        }

        context.Record("refused init", member.Host.Name, start);
        await Membership.ReplaceAsync(context, member);
    }

    /// <summary>No flushed data is lost, so a repeated request must leave a working cluster.</summary>
    private static async Task CompleteAfterFaultAsync(ActionContext context, Func<ActionContext, Task> fault)
    {
        var start = context.Now;
        await StartEmptyMembersAsync(context);
        await InterruptAsync(context, () => fault(context));
        if (await RequestUntilDecidedAsync(context, context.PickMember().Host) is { Code: Rejected } refusal)
        {
            throw refusal;
        }

        await context.Run.Probe.WaitUntilHealthyAsync(context.Deadline);
        await RecordClusterIdsAsync(context);
        context.Record("init", $"cluster {context.Cluster.Number}", start);
    }

    /// <summary>Some disks survive. A repeated request may fail, but must not create a second cluster.</summary>
    private static async Task LoseDisksAsync(ActionContext context)
    {
        var start = context.Now;
        await StartEmptyMembersAsync(context);
        var victims = context.ShuffleHosts()[context.Random.Next(1, context.Cluster.Members.Count)..];
        await InterruptAsync(context, () =>
            Task.WhenAll(victims.Select(host => ProcessFaults.KillAsync(context, host, host.Disk.EraseAsync)))
        );
        var error = await RequestUntilDecidedAsync(context, victims[0]);
        await RecordClusterIdsAsync(context);
        context.Record("init with lost disks", $"{string.Join(' ', victims)}, {error?.Message ?? "succeeded"}", start);
    }

    private static async Task StartEmptyMembersAsync(ActionContext context)
    {
        await context.Cluster.ResetAsync(context.Run.Options.MemberCount);
        await context.Cluster.StartAllAsync();
        foreach (var (_, host) in context.Cluster.Members)
        {
            await Retry.UntilSuccessAsync(
                $"Starting {host}",
                () => context.Run.Probe.Api.GetAsync("/health/live", host),
                context.Deadline
            );
        }
    }

    /// <summary>Asks two members at once to initialize the cluster, and injects a fault after a step.</summary>
    /// <remarks>
    /// A random delay would rarely hit a step. A member rewrites its identity file when it accepts the proposal, when
    /// it learns of the commit, and when it has opened its log, so the fault follows one of these writes.
    /// </remarks>
    private static async Task InterruptAsync(ActionContext context, Func<Task> fault)
    {
        var identityFile = Path.Combine(context.PickMember().Host.Disk.DataDirectory, "member");
        HashSet<DateTime> writeTimes = [File.GetLastWriteTimeUtc(identityFile)];
        var writesBeforeFault = context.Random.Pick(1, 1, 2, 3);
        var coordinators = context.ShuffleHosts()[..2];
        var requests = Task.WhenAll(
            coordinators.Select(host => RequestErrors.TryAsync(() => RequestAsync(context, host)))
        );
        while (writeTimes.Count <= writesBeforeFault && !requests.IsCompleted)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1));
            writeTimes.Add(File.GetLastWriteTimeUtc(identityFile));
        }

        await fault();
        await requests;
    }

    /// <summary>Repeats the request until it has a definite result. Returns the error, if any.</summary>
    private static async Task<ErrorResponseException?> RequestUntilDecidedAsync(ActionContext context, Host host)
    {
        ErrorResponseException? result = null;
        await Retry.UntilSuccessAsync($"The initialization through {host}", SendAsync, context.Deadline);
        return result;

        async Task SendAsync()
        {
            try
            {
                await RequestAsync(context, host);
            }
            catch (ErrorResponseException error) when (error.Code is Rejected or AlreadyInitialized)
            {
                result = error;
            }
        }
    }

    private static Task RequestAsync(ActionContext context, Host host) =>
        RecordClusterIdAsync(context, host, HttpMethod.Post, "/v1/cluster/init");

    private static async Task RecordClusterIdsAsync(ActionContext context) =>
        await Task.WhenAll(
            context.Cluster.Members.Select(member =>
                RequestErrors.TryAsync(() => RecordClusterIdAsync(context, member.Host, HttpMethod.Get, "/v1/cluster"))
            )
        );

    private static async Task RecordClusterIdAsync(ActionContext context, Host host, HttpMethod method, string path)
    {
        var reply = await context.Run.Probe.Api.SendAsync(method, path, body: null, host);
        if (Guid.TryParse((string?)reply["id"], out var clusterId) && clusterId != Guid.Empty)
        {
            context.Run.History.Add(new ClusterIdReport(context.Now, host.Name, context.Cluster.Number, clusterId));
        }
    }
}
