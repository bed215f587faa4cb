using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary>The verbs of <c>ordo cluster</c> by which members come and go.</summary>
internal static class MembershipCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWaitForMemberToConnect = TimeSpan.FromSeconds(1.5); // For a member that runs already: it greets twice a second.

    private static readonly TimeSpan UnreachableTimeout = TimeSpan.FromSeconds(15); // For the start of a member, and a look at a large log.

    public static IEnumerable<CliCommand> Create() =>
        [
            CreateAddMemberCommand(),
            CreatePromoteRemoveOrReplaceCommand("promote"),
            CreatePromoteRemoveOrReplaceCommand("remove"),
            CreatePromoteRemoveOrReplaceCommand("replace"),
        ];

    private static CliCommand CreateAddMemberCommand()
    {
        var servers = ServerOption.Create();
        var address = CliOptions.AddressArgument(
            "address",
            "Where the others reach the new member: the address of its peer port. Start it first."
        );
        var learner = new Option<bool>("--learner")
        {
            Description = "It never votes: it has everything, answers reads, and slows nobody down.",
        };
        var command = new CliCommand(
            "add",
            "Has a new member join, and waits until it votes.",
            "ordo cluster add 10.0.0.4:7442",
            "ordo cluster add 10.0.0.5:7452 --learner"
        )
        {
            address,
            learner,
            servers,
        };
        command.SetAction(parsed =>
        {
            var isLearner = parsed.GetValue(learner);
            var body = JsonSerializer.Serialize(
                new { add = $"{parsed.GetRequiredValue(address)}", learner = isLearner }
            );
            var client = parsed.CreateApiClient(servers);
            WaitForMemberToReachNewRole(client, ChangeMembership(client, body));
        });
        return command;
    }

    private static CliCommand CreatePromoteRemoveOrReplaceCommand(string name)
    {
        var servers = ServerOption.Create();
        var member = CliOptions.IntegerArgument("ID", "The member's number.", 1, ClusterFile.MaxMembers);
        var description = name switch
        {
            "promote" => "Gives a learner a vote.",
            "remove" => "Goes on without a member, for good.",
            _ => "Brings a member back whose disk is lost: run it, and start the member with an empty directory.",
        };
        var command = new CliCommand(name, description, $"ordo cluster {name} 2") { member, servers };
        command.SetAction(parsed =>
        {
            var client = parsed.CreateApiClient(servers);
            var memberId = ChangeMembership(client, $$"""{"{{name}}":{{parsed.GetRequiredValue(member)}}}""");
            if (name == "remove")
            {
                Console.Out.WriteLine(
                    $"member {memberId} was removed; its data stays where it is, and is of no use to the cluster any more"
                );
            }
            else
            {
                WaitForMemberToReachNewRole(client, memberId);
            }
        });
        return command;
    }

    private static string ChangeMembership(ApiClient client, string body) =>
        client.Send(new ApiRequest("POST", "/v1/cluster/members") { Body = body }).GetPropertyDisplayText("member");

    /// <summary>Reports the progress of a member until it has reached its new role.</summary>
    /// <param name="client">
    /// The client that made the change. It keeps asking the server that accepted the change, because another server may
    /// not have applied it yet and would report the old role.
    /// </param>
    /// <param name="member">The ID of the member.</param>
    private static void WaitForMemberToReachNewRole(ApiClient client, string member)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var (lastReportedAt, lastReachableAt) = (startedAt, startedAt);
        while (true)
        {
            var cluster = client.Send(new ApiRequest("GET", "/v1/cluster"));
            var row = cluster
                .GetArrayItems("members")
                .FirstOrDefault(row => row.GetPropertyDisplayText("id") == member);
            var role = row.ValueKind == JsonValueKind.Undefined ? "gone" : row.GetPropertyDisplayText("role");
            switch (role)
            {
                case "awaited" when Stopwatch.GetElapsedTime(startedAt) > MaxWaitForMemberToConnect:
                    Console.Out.WriteLine(
                        $"member {member} is awaited: start it with an empty directory, and it joins by itself"
                    );
                    return;
                case "gone":
                    throw new CommandException($"Member {member} was removed meanwhile.");
                case "learner":
                    Console.Out.WriteLine($"member {member} is a learner");
                    return;
                case "unreachable" when Stopwatch.GetElapsedTime(lastReachableAt) > UnreachableTimeout:
                    throw new CommandException(
                        $"Member {member} belongs to the cluster, but cannot be reached. See its log; it goes on by itself once it is there."
                    );
                case not ("awaited" or "joining" or "unreachable"):
                    Console.Out.WriteLine($"member {member} votes");
                    return;
            }

            lastReachableAt = role == "unreachable" ? lastReachableAt : Stopwatch.GetTimestamp();
            if (role != "awaited" && Stopwatch.GetElapsedTime(lastReportedAt) > ProgressInterval)
            {
                lastReportedAt = Stopwatch.GetTimestamp();
                StandardError.WriteLine($"member {member} is {role}: {GetReplicationLag(cluster, row)} entries to go");
            }

            Thread.Sleep(PollInterval);
        }
    }

    private static long GetReplicationLag(JsonElement cluster, JsonElement row) =>
        cluster.GetArrayItems("members").Max(member => member.GetProperty("applied").GetInt64())
        - row.GetProperty("applied").GetInt64();
}
