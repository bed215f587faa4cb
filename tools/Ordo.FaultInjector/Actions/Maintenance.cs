using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Operations that change the software or the settings of the members.</summary>
internal static class Maintenance
{
    /// <summary>The kind of the timeline event for an upgrade from an older executable.</summary>
    public const string UpgradeEvent = "rolling upgrade";

    private const int HeapLimitMiB = 192;

    /// <summary>Upgrades to the version under test. If the members already run it, this is a rolling restart.</summary>
    public static async Task UpgradeAsync(ActionContext context)
    {
        var start = context.Now;
        var kind = context.Cluster.Executable == context.Run.Options.Executable ? "rolling restart" : UpgradeEvent;
        context.Cluster.Executable = context.Run.Options.Executable;
        foreach (var member in context.Cluster.Members)
        {
            context.Cluster.Configure(member);
            await RestartAsync(context, member.Host);
        }

        context.Record(kind, $"{context.Cluster.Members.Count} members", start);
    }

    /// <summary>Replaces the CA and all certificates  in three steps, while the members keep running.</summary>
    public static async Task RotateCertificatesAsync(ActionContext context)
    {
        var start = context.Now;
        var certificates = context.Cluster.Certificates;
        certificates.SwitchCa();
        Action<Host>[] steps = [certificates.TrustBothCas, certificates.Issue, certificates.TrustOnlyCurrentCa];
        foreach (var step in steps)
        {
            foreach (var host in context.Cluster.Hosts)
            {
                step(host);
                await Task.Delay(context.Random.Milliseconds(0, 300));
            }
        }

        context.Record("certificate rotation", "new CA", start);
    }

    /// <summary>
    /// Restarts a member with a heap limit, which is how .NET applies the memory limit of a container. Then tries to
    /// fill that heap. The cluster must reject nodes before the member runs out of memory.
    /// </summary>
    public static async Task LimitMemoryAsync(ActionContext context)
    {
        var start = context.Now;
        var member = context.PickMember();
        var server = member.Host.Server;
        server.Command = [$"DOTNET_GCHeapHardLimit={HeapLimitMiB << 20:X}", .. server.Command!];
        await RestartAsync(context, member.Host);

        await using var admin = new DotNetApi(context.Cluster, context.Cluster.Admin);
        var parent = admin.Client.GetNode("/memory");
        await parent.CreateAsync(cancellationToken: context.Deadline);
        var megabyte = new byte[1_000_000];
        var stored = 0;
        try
        {
            for (; stored < HeapLimitMiB; stored++)
            {
                await admin
                    .Client.GetNode($"/memory/{stored}")
                    .CreateAsync(megabyte, cancellationToken: context.Deadline);
            }

            throw new InvalidOperationException($"The cluster stored as much as the whole heap of {member.Host}.");
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.QuotaExceeded)
        {
            // The member must also be able to start while the quota is exhausted.
            await RestartAsync(context, member.Host);
        }

        await parent.DeleteRecursiveAsync(context.Deadline);
        context.Cluster.Configure(member);
        await RestartAsync(context, member.Host);
        context.Record("memory limit", $"{member.Host}, heap of {HeapLimitMiB} MiB, {stored} MB accepted", start);
    }

    private static async Task RestartAsync(ActionContext context, Host host)
    {
        await host.Server.RestartAsync(Signal.Terminate);
        await Retry.UntilSuccessAsync(
            $"Restarting {host}",
            () => context.Run.Probe.CheckReadyAsync(host),
            context.Deadline
        );
    }
}
