using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.Cli.Contexts;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Cli.Bundles;

/// <summary><c>ordo cluster configure</c>: writes the files of a secured cluster. It contacts no member.</summary>
internal static class ConfigureCommand
{
    public static CliCommand Create()
    {
        var hosts = new Argument<string[]>("hosts")
        {
            Description =
                "The names or IP addresses of all machines, in the order of their member IDs. Write - in place of a "
                + "member that you have removed. The default is the list from the previous run.",
            HelpName = "HOST",
        };
        var output = new Option<DirectoryInfo>("--out")
        {
            Description =
                "The directory for this cluster. Its name becomes the name of the admin's context. The first "
                + "context becomes the current one.",
            HelpName = "DIR",
            Required = true,
        };
        var program = new Option<FileInfo>("--program")
        {
            Description = "The file 'ordo' from the Linux release for the machines. The default is this program.",
            HelpName = "FILE",
        };
        var etcd = new Option<string?>("--etcd")
        {
            Description =
                "Store the log in these etcd servers instead of running Raft. Later runs keep this choice, and add "
                + "etcd-ca.pem, etcd-client.pem and etcd-client.key to the bundles if you put them into the directory.",
            HelpName = "[https://]HOST:PORT,...",
        };
        var standby = new Option<string?>("--standby")
        {
            Description =
                "The listed host that is a standby in another site, or - for none. Later runs keep the standby, even "
                + "if their list ends before it.",
            HelpName = "HOST",
        };
        var command = new CliCommand(
            "configure",
            "Writes a CA, an admin context, and an installation bundle for each machine. Run it again to add a "
                + "machine or to renew the certificates.",
            "ordo cluster configure ordo1 ordo2 ordo3 --out prod",
            "ordo cluster configure ordo1 ordo2 ordo3 --out prod --etcd https://etcd1:2379,https://etcd2:2379",
            "ordo cluster configure --out prod"
        )
        {
            hosts,
            output,
            program,
            etcd,
            standby,
        };
        command.IsOffline = true;
        command.SetAction(parsed =>
            Run(
                parsed,
                new ClusterDirectory(parsed.GetRequiredValue(output).FullName),
                parsed.GetValue(hosts) ?? [],
                parsed.GetValue(standby)?.ToLowerInvariant(),
                parsed.GetValue(program),
                EtcdServersOption.Parse(parsed.GetValue(etcd))
            )
        );
        return command;
    }

    private static void Run(
        ParseResult parsed,
        ClusterDirectory directory,
        string[] hosts,
        string? standbyHost,
        FileInfo? program,
        IReadOnlyList<string>? etcdServers
    )
    {
        var previous = directory.LoadMembers();
        var members = HostList.ToMembers(hosts, previous, standbyHost is null ? directory.FindStandby(previous) : null);
        var standby = standbyHost is null
            ? directory.FindStandby(members)
            : members.FirstOrDefault(member => member.Address == standbyHost);
        var voters = members.Where(member => member != standby).ToList();
        if (voters.Count == 0 || (standby is null && standbyHost is not (null or "-")))
        {
            throw CommandException.Usage("The standby must be one of several listed hosts. For none, use --standby -.");
        }

        foreach (var added in members.Except(previous))
        {
            CheckResolvable(added.Address);
        }

        var programPath = FindProgram(program);
        var libraryPath = ClusterDirectory.GetLibraryPath(programPath);
        if (!File.Exists(libraryPath))
        {
            throw CommandException.Usage($"'{libraryPath}' is missing. Unpack the whole release archive.");
        }

        CheckContextName(directory, isNewCluster: previous.Count == 0);

        directory.Write(members, standby, programPath, etcdServers);
        var isCurrent = SaveContext(directory, voters).Current == directory.Name;

        var bundles = members.Select(member => Path.GetRelativePath(".", directory.GetBundlePath(member))).ToList();
        parsed.PrintResult(
            Describe(directory, members, bundles, standby, isCurrent),
            new JsonObject { ["context"] = directory.Name, ["bundles"] = new JsonArray([.. bundles]) }
        );
        WarnIfEtcdLacksTls(directory);
    }

    /// <remarks>It reads the saved settings, because later runs keep the servers without <c>--etcd</c>.</remarks>
    private static void WarnIfEtcdLacksTls(ClusterDirectory directory)
    {
        var servers = ServerConfiguration.ReadFileWithoutOverrides(directory.SettingsPath).EtcdServers;
        if (servers.FirstOrDefault(EtcdOptions.IsRemoteWithoutTls) is { } server)
        {
            StandardError.WriteLine(
                $"warning: The members connect to etcd at {server} without TLS. Anyone on that network can read all "
                    + "data and add an admin. Enable TLS in etcd, and pass https:// addresses to --etcd."
            );
        }
    }

    private static void CheckResolvable(string host)
    {
        try
        {
            Dns.GetHostAddresses(host);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            throw CommandException.Usage(
                $"The host '{host}' cannot be resolved. Correct the name, add it to DNS, or use its IP address."
            );
        }
    }

    private static string FindProgram(FileInfo? given)
    {
        if (given is not null)
        {
            return given.Exists
                ? given.FullName
                : throw CommandException.Usage($"--program: there is no file '{given}'.");
        }

        var isSingleFile = !File.Exists(Path.Combine(AppContext.BaseDirectory, "ordo.dll"));
        return OperatingSystem.IsLinux() && isSingleFile
            ? Environment.ProcessPath!
            : throw CommandException.Usage(
                "This program cannot be copied to the machines, because it is not from a Linux release archive. "
                    + "Unpack that archive, and pass its file 'ordo' with --program."
            );
    }

    /// <summary>The context of another cluster may have the only copy of that cluster's admin token.</summary>
    private static void CheckContextName(ClusterDirectory directory, bool isNewCluster)
    {
        var name = directory.Name;
        if (StateMachine.ResourceNameRules.Validate(name, "context") is { } error)
        {
            throw CommandException.Usage($"The name of --out becomes the name of a context. {error}");
        }

        var existing = ContextFile.Load().Contexts.GetValueOrDefault(name);
        if (existing is not null && (isNewCluster || existing.Ca != directory.Ca.CertificatePath))
        {
            throw new CommandException(
                $"The context '{name}' exists, and is not from this directory. Pass its own directory to --out, "
                    + "choose another name for a new cluster, or save its token and run "
                    + ShellCommand.Mention($"ordo context delete {name}")
                    + "."
            );
        }
    }

    /// <summary>An existing context keeps its token, because the admin may have replaced the first one.</summary>
    private static ContextFile SaveContext(ClusterDirectory directory, IEnumerable<ClusterFileMember> members) =>
        ContextFile.Update(file =>
        {
            var servers = string.Join(',', members.Select(member => $"https://{member.UrlHost}:{member.ApiPort}"));
            var isFirst = file.Contexts.Count == 0;
            var existing = file.Contexts.GetValueOrDefault(directory.Name);
            var context = existing
                ?? new CliContext(Token: directory.ReadAdminToken(), Ca: directory.Ca.CertificatePath);
            file.Contexts[directory.Name] = context with { Server = servers };
            return isFirst ? file with { Current = directory.Name } : file;
        });

    private static string Describe(
        ClusterDirectory directory,
        IEnumerable<ClusterFileMember> members,
        List<string> bundles,
        ClusterFileMember? standby,
        bool isCurrent
    )
    {
        var commands = members.Zip(bundles, (member, bundle) =>
            $"  {ChildProcess.FormatCommandLine(["scp", "-r", bundle, $"{member.UrlHost}:"])}"
            + ShellCommand.Format($" && ssh -t {member.Address} sudo sh {Path.GetFileName(bundle)}/install")
        );
        List<string> lines =
        [
            $"Wrote the bundles, and the admin's context '{directory.Name}'. Install each bundle on its machine:",
            .. commands,
            "If the cluster is new, and was not restored or recovered, then create it:",
            $"  {ChildProcess.FormatOrdoCommandLine(["cluster", "init", "--context", directory.Name])}",
        ];
        if (standby is not null)
        {
            lines.Add($"{standby.Address} is the standby. Add it to a new cluster with 'ordo cluster add --learner'.");
        }

        if (!isCurrent)
        {
            lines.Add(
                "The context is not the current one. Select it with "
                    + ShellCommand.Mention($"ordo context use {directory.Name}")
                    + "."
            );
        }

        lines.Add("Keep the directory private, and back it up. It has the CA's key and the admin's token.");
        return string.Join(Environment.NewLine, lines);
    }
}
