using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>Decides what an embedded member does at startup if it belongs to no cluster.</summary>
/// <param name="isAutomatic">Whether the member initializes a cluster itself, as in development and tests.</param>
internal sealed partial class EmbeddedInitializer(bool isAutomatic, ILogger log)
{
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public bool IsAutomatic => isAutomatic;

    /// <summary>Initializes the cluster of a running single member, and waits until it serves requests.</summary>
    /// <exception cref="ServerStartException">The initialization failed.</exception>
    public static async Task InitializeSingleMemberAsync(
        MemberHost host,
        string directory,
        CancellationToken cancellationToken
    )
    {
        var result = await host.InitializeClusterAsync(AttemptTimeout, cancellationToken);
        if (result.Outcome != InitializationOutcome.Initialized)
        {
            throw new ServerStartException($"Cannot initialize the Ordo member in {directory}. {result.Message}");
        }
    }

    /// <summary>Fails the startup of a single member that may not initialize itself.</summary>
    public void ThrowIfInitArgumentIsRequired(OrdoMemberOptions options)
    {
        if (!isAutomatic && options.Members.Count == 1)
        {
            throw new ServerStartException(
                $"The Ordo member in {options.DataDirectory} is not initialized. If the application has run before, "
                    + "check that this is the right path (Ordo:data) and that its volume is mounted. If the data is "
                    + "lost, restore a backup with 'ordo restore'. Only for a new installation, run the application "
                    + $"once with {InitArgument.Name}."
            );
        }
    }

    /// <summary>Initializes the cluster of a running member if that is allowed. Never waits for its peers.</summary>
    public async Task OnStartedWithoutClusterAsync(
        MemberHost host,
        OrdoMemberOptions options,
        CancellationToken cancellationToken
    )
    {
        if (isAutomatic)
        {
            LogInitializing(options.DataDirectory);
            if (options.Members.Count == 1)
            {
                await InitializeSingleMemberAsync(host, options.DataDirectory, cancellationToken);
            }
            else
            {
                _ = InitializeWhenAllMembersRunAsync(host);
            }
        }
        else if (options.Members.All(member => member.ApiPort == 0))
        {
            LogNoApiPort();
        }
    }

    private async Task InitializeWhenAllMembersRunAsync(MemberHost host)
    {
        while (host.ClusterId == Guid.Empty && !host.StopReasonTask.IsCompleted)
        {
            var result = await host.InitializeClusterAsync(AttemptTimeout, CancellationToken.None);
            if (result.Outcome == InitializationOutcome.Refused)
            {
                LogRefused(result.Message);
                return;
            }

            await Task.WhenAny(host.StopReasonTask, Task.Delay(RetryDelay, host.Clock));
        }
    }

    [LoggerMessage(EventId = 44, Level = LogLevel.Warning, Message = "Did not initialize a cluster. {Reason}")]
    private partial void LogRefused(string reason);

    [LoggerMessage(
        EventId = 45,
        Level = LogLevel.Warning,
        Message = "No member in the member list has an API port, which the 'ordo cluster' commands need. Set "
            + "Ordo:apiPort for at least one instance."
    )]
    private partial void LogNoApiPort();

    [LoggerMessage(
        EventId = 46,
        Level = LogLevel.Warning,
        Message = "{Directory} holds no cluster. In the Development environment, a new cluster is initialized as soon "
            + "as all members run. If the application has run before, stop it and check Ordo:data."
    )]
    private partial void LogInitializing(string directory);
}
