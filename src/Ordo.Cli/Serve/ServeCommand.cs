using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Hosting.Systemd;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Options;

namespace Ordo.Cli.Serve;

/// <summary><c>ordo serve</c>: runs one member until it is asked to stop.</summary>
internal static class ServeCommand
{
    public static CliCommand Create()
    {
        var config = new Option<string?>("--config")
        {
            Description = "The configuration file. Default: ordo.json in the current directory, if it exists.",
            HelpName = "FILE",
        };
        var member = new Option<string?>("--member") { Description = "The ID of this member.", HelpName = "N" };
        var data = new Option<string?>("--data")
        {
            Description = "The data directory of this member. It overrides the configuration file.",
            HelpName = "DIR",
        };
        var insecure = InsecureOption.Create();
        var backend = new Option<string?>("--backend")
        {
            Description = "The log backend: raft (the default) or etcd.",
            HelpName = "BACKEND",
        };
        var etcd = new Option<string?>("--etcd")
        {
            Description = "The etcd servers that store Ordo's log.",
            HelpName = "HOST:PORT,...",
        };
        var superUser = ZooKeeperSuperUserOption.Create();
        var print = new Option<bool>("--print-config")
        {
            Description = "Print each effective setting and its source, and exit.",
        };
        var set = new Option<List<KeyValuePair<string, string?>>?>("--set")
        {
            Description = "Override any setting, for example election:timeoutMin=500ms.",
            HelpName = "KEY=VALUE",
            CustomParser = ParseKeyValuePairs,
        };
        var noInitAdvice = new Option<bool>(MemberCommandLine.NoInitAdviceOptionName) { Hidden = true };
        var withParent = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "serve",
            "Runs one member.",
            "ordo serve --config ordo-data/ordo.json --member 2",
            "ordo serve --config ordo.json --member 2 --backend etcd --etcd https://etcd1:2379,https://etcd2:2379"
        )
        {
            config,
            member,
            data,
            insecure,
            backend,
            etcd,
            superUser,
            print,
            set,
            withParent,
            noInitAdvice,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
                Add("member", parsed.GetValue(member));
                Add("data", parsed.GetValue(data));
                Add("insecure", parsed.GetValue(insecure) ? "true" : null);
                Add(SettingKeys.Backend, parsed.GetValue(backend));
                Add(SettingKeys.EtcdServers, parsed.GetValue(etcd));
                Add(SettingKeys.ZooKeeperSuperUser, parsed.GetValue(superUser));
                foreach (var (key, value) in parsed.GetValue(set) ?? [])
                {
                    Add(key, value);
                }

                return await RunAsync(
                    parsed.GetValue(config),
                    values,
                    parsed.GetValue(print),
                    parsed.WantsJson,
                    parsed.GetValue(withParent),
                    parsed.GetValue(noInitAdvice)
                );

                void Add(string key, string? value)
                {
                    if (value is not null)
                    {
                        values[key] = value;
                    }
                }
            }
        );
        return command;
    }

    private static List<KeyValuePair<string, string?>> ParseKeyValuePairs(ArgumentResult result)
    {
        var pairs = new List<KeyValuePair<string, string?>>();
        foreach (var token in result.Tokens)
        {
            var end = token.Value.IndexOf('=', StringComparison.Ordinal);
            if (end < 1)
            {
                result.AddError($"--set must be KEY=VALUE, not '{token.Value}'");
                break;
            }

            pairs.Add(new(token.Value[..end], token.Value[(end + 1)..]));
        }

        return pairs;
    }

    private static async Task<int> RunAsync(
        string? config,
        Dictionary<string, string?> values,
        bool printOnly,
        bool json,
        bool isChild,
        bool isInitializedByParent
    )
    {
        try
        {
            var file = config ?? (File.Exists(ClusterFile.FileName) ? ClusterFile.FileName : null);
            var configuration = ServerConfiguration.Read(file, values);
            if (!printOnly)
            {
                var options = configuration.ToOptionsWithAllParts() with
                {
                    IsInitializedByHost = isInitializedByParent,
                };
                Action<ListenAddresses> onListening =
                    isChild ? _ => { }
                    : json ? PrintListenAddressesAsJson
                    : PrintListenAddresses;
                // The notification has no effect outside systemd.
                onListening += _ => new SystemdNotifier().Notify(ServiceState.Ready);
                return await ServerProcess.RunAsync(
                    options,
                    onListening,
                    ParentWatcher.CreateStdinClosedToken(isChild)
                );
            }

            PrintConfiguration(configuration.GetEffectiveSettings(), json);
            return 0;
        }
        catch (ConfigurationException failure)
        {
            throw CommandException.Usage(failure.Message);
        }
    }

    private static void PrintListenAddresses(ListenAddresses listening)
    {
        var zooKeeper = listening.ZooKeeperAddress is { } address ? $", {address} (ZooKeeper)" : "";
        Console.Error.WriteLine(
            $"ordo: member {listening.MemberId} listens at {listening.ApiAddress} (API){zooKeeper} and "
                + $"{listening.PeerAddress} (other members)"
        );
    }

    private static void PrintListenAddressesAsJson(ListenAddresses listening) =>
        Console.Out.WriteLine(
            new JsonObject
            {
                ["event"] = "listening",
                ["member"] = listening.MemberId,
                ["api"] = listening.ApiAddress,
                ["peers"] = listening.PeerAddress,
                ["zookeeper"] = listening.ZooKeeperAddress,
            }.ToJsonString()
        );

    private static void PrintConfiguration(IReadOnlyList<EffectiveSetting> values, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(
                new JsonArray([
                    .. values.Select(value => new JsonObject
                    {
                        ["key"] = value.Key,
                        ["value"] = value.Value,
                        ["origin"] = value.Source,
                    }),
                ]).ToJsonString()
            );
            return;
        }

        foreach (var value in values)
        {
            Console.Out.WriteLine($"{value.Key} = {value.Value}  ({value.Source})");
        }
    }
}
