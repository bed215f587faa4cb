using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

// This part of the class decides what the member does at startup if it belongs to no cluster.
internal sealed partial class EmbeddedMember
{
    private static readonly TimeSpan SingleMemberTimeout = TimeSpan.FromSeconds(60);

    /// <summary>A developer may start the other members much later.</summary>
    private static readonly TimeSpan AllMembersTimeout = TimeSpan.FromDays(1);

    /// <summary>Runs the member until it is initialized, and returns the path of its data directory.</summary>
    private async Task<string> InitializeOnRequestAsync(CancellationToken cancellationToken)
    {
        if (Options.Members.Count > 1)
        {
            throw new ServerStartException(
                $"{InitArgument.Name} initializes a single member, but {Options.Members.Count} members are configured. "
                    + "Start all instances without it. If the cluster is new, then run 'ordo cluster init'."
            );
        }

        var host = OpenMember();
        if (host.ClusterId != Guid.Empty)
        {
            throw new ServerStartException(
                $"The Ordo member in {Options.DataDirectory} is already initialized. "
                    + $"Start the application without {InitArgument.Name}."
            );
        }

        ThrowIfSingleMemberIsExposed();
        await StartMemberAsync(host, cancellationToken);
        await InitializeSingleMemberAsync(host, cancellationToken);
        await DisposeAsync();
        return Options.DataDirectory;
    }

    /// <summary>Fails the startup of a single member that may not initialize itself.</summary>
    private void ThrowIfInitArgumentIsRequired()
    {
        if (!Options.IsInitializedByHost && Options.Members.Count == 1)
        {
            throw new ServerStartException(
                $"The Ordo member in {Options.DataDirectory} is not initialized. If the application has run "
                    + "before, check the path (Ordo:data) and its volume. Only for a new installation, run the "
                    + $"application once with {InitArgument.Name}."
            );
        }
    }

    /// <summary>Fails before the ports are opened if the initialization would be refused anyway.</summary>
    private void ThrowIfSingleMemberIsExposed()
    {
        if (Options.Members.Count == 1 && ExposureRule.FindRefusal(Id, Options.Exposure, hasUsers: false) is { } reason)
        {
            throw new ServerStartException($"Cannot initialize the Ordo member in {Options.DataDirectory}. {reason}");
        }
    }

    /// <summary>Initializes the cluster of a running member if that is allowed. Never waits for its peers.</summary>
    private async Task OnStartedWithoutClusterAsync(MemberHost host, CancellationToken cancellationToken)
    {
        if (Options.IsInitializedByHost)
        {
            LogInitializing(Options.DataDirectory);
            if (Options.Members.Count == 1)
            {
                await InitializeSingleMemberAsync(host, cancellationToken);
            }
            else
            {
                _ = InitializeWhenAllMembersRunAsync(host);
            }
        }
        else if (Options.Members.All(member => member.ApiPort == 0))
        {
            LogNoApiPort();
        }
    }

    private async Task InitializeSingleMemberAsync(MemberHost host, CancellationToken cancellationToken)
    {
        var (outcome, message, _) = await host.InitializeClusterAsync(SingleMemberTimeout, cancellationToken);
        if (outcome != InitializationOutcome.Initialized)
        {
            throw new ServerStartException($"Cannot initialize the Ordo member in {Options.DataDirectory}. {message}");
        }
    }

    private async Task InitializeWhenAllMembersRunAsync(MemberHost host)
    {
        var result = await host.InitializeClusterAsync(AllMembersTimeout, CancellationToken.None);
        if (result.Outcome is InitializationOutcome.Refused or InitializationOutcome.Unavailable)
        {
            LogNotInitialized(result.Message);
        }
    }

    [LoggerMessage(EventId = 44, Level = LogLevel.Warning, Message = "Did not initialize a cluster. {Reason}")]
    private partial void LogNotInitialized(string reason);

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
