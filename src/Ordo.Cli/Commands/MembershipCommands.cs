using System.CommandLine;
using System.Diagnostics;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary>The subcommands of <c>ordo cluster</c> that add, promote, remove and replace members.</summary>
internal static class MembershipCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long to wait for a replaced member to connect before telling the operator to start it. A member that is
    /// already running tries to connect twice a second.
    /// </summary>
    private static readonly TimeSpan MaxWaitForMemberToConnect = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// How long the member may stay unreachable before the command fails. The time is long enough for a member to start
    /// and read a large log.
    /// </summary>
    private static readonly TimeSpan UnreachableTimeout = TimeSpan.FromSeconds(15);

    public static IEnumerable<CliCommand> Create() =>
        [
            CreateAddCommand(),
            CreateMemberCommand("promote", "Makes a learner a voter.", PromoteAsync),
            CreateMemberCommand("remove", "Removes a member from the cluster permanently.", RemoveAsync),
            CreateMemberCommand(
                "replace",
                "Lets a member rejoin after it has lost its data. Run this command, and then start the member with "
                    + "an empty data directory.",
                ReplaceAsync
            ),
        ];

    private static CliCommand CreateAddCommand()
    {
        var servers = new ServerOption();
        var address = CliOptions.AddressArgument(
            "address",
            "The peer address of the new member, which the other members connect to. Start the member "
                + "before you run this command."
        );
        var learner = new Option<bool>("--learner")
        {
            Description =
                "Add the member as a learner, which replicates the log and serves requests but does not " + "vote.",
        };
        var command = new CliCommand(
            "add",
            "Adds a member, and waits until it becomes a voter.",
            "ordo cluster add 10.0.0.4:7442",
            "ordo cluster add 10.0.0.5:7452 --learner"
        )
        {
            address,
            learner,
            servers,
        };
        command.SetAction(async parsed =>
        {
            using var client = await servers.ConnectAsync(parsed);
            var id = await client.Admin.AddMemberAsync($"{parsed.GetRequiredValue(address)}", parsed.GetValue(learner));
            await WaitForNewRoleAsync(client, id);
        });
        return command;
    }

    private static CliCommand CreateMemberCommand(string name, string description, Func<OrdoClient, int, Task> change)
    {
        var servers = new ServerOption();
        var member = CliOptions.IntegerArgument("ID", "The ID of the member.", 1, ClusterFile.MaxMembers);
        var command = new CliCommand(name, description, $"ordo cluster {name} 2") { member, servers };
        command.SetAction(async parsed =>
        {
            using var client = await servers.ConnectAsync(parsed);
            await change(client, (int)parsed.GetRequiredValue(member));
        });
        return command;
    }

    private static async Task PromoteAsync(OrdoClient client, int id)
    {
        await client.Admin.PromoteMemberAsync(id);
        await WaitForNewRoleAsync(client, id);
    }

    private static async Task RemoveAsync(OrdoClient client, int id)
    {
        await client.Admin.RemoveMemberAsync(id);
        Console.Out.WriteLine(
            $"member {id} was removed. Its data directory was kept, but the cluster no longer needs that directory."
        );
    }

    private static async Task ReplaceAsync(OrdoClient client, int id)
    {
        await client.Admin.ReplaceMemberAsync(id);
        await WaitForNewRoleAsync(client, id);
    }

    /// <summary>Reports the progress of a member until it has reached its new role.</summary>
    /// <param name="client">
    /// The client that made the change. It is still connected to the leader. Another member may not have applied the
    /// change yet, and would report the old role.
    /// </param>
    /// <param name="id">The ID of the member.</param>
    private static async Task WaitForNewRoleAsync(OrdoClient client, int id)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var (lastReportedAt, lastReachableAt) = (startedAt, startedAt);
        while (true)
        {
            var cluster = await client.DescribeClusterAsync();
            var member = cluster.Members.FirstOrDefault(member => member.Id == id)
                ?? throw new CommandException(
                    $"Member {id} was removed while this command was waiting for it to become a voter or learner. "
                        + "Run 'ordo cluster status' to see the current members."
                );
            switch (member.Role)
            {
                case "awaited" when Stopwatch.GetElapsedTime(startedAt) > MaxWaitForMemberToConnect:
                    Console.Out.WriteLine($"member {id} can now rejoin. Start it with an empty data directory.");
                    return;
                case "learner":
                    Console.Out.WriteLine($"member {id} is a learner");
                    return;
                case "unreachable" when Stopwatch.GetElapsedTime(lastReachableAt) > UnreachableTimeout:
                    throw new CommandException(
                        $"Member {id} belongs to the cluster, but cannot be reached. Check that member's log output. "
                            + "The member catches up automatically once it is reachable."
                    );
                case not ("awaited" or "joining" or "unreachable"):
                    Console.Out.WriteLine($"member {id} is a voter");
                    return;
            }

            if (member.Role != "unreachable")
            {
                lastReachableAt = Stopwatch.GetTimestamp();
            }

            if (member.Role != "awaited" && Stopwatch.GetElapsedTime(lastReportedAt) > ProgressInterval)
            {
                lastReportedAt = Stopwatch.GetTimestamp();
                var lag = cluster.Members.Max(other => other.AppliedIndex) - member.AppliedIndex;
                StandardError.WriteLine($"member {id} is {member.Role}: {lag} entries behind");
            }

            await Task.Delay(PollInterval);
        }
    }
}
