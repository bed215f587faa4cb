namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Runs the runbooks in docs/guides/runbooks in sequence on simulated hosts.</summary>
[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class RunbookTests
{
    private const string ReleaseArchiveName = "ordo-1.0.0-rc.1-linux-x64";

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Every_runbook_succeeds(string backend)
    {
        await using var testbed = await MultiHostTestbed.StartAsync(Runbook.OperatorHost);
        await CreateReleaseArchiveAsync(testbed.GetHomeDirectory(Runbook.OperatorHost));

        var installation = Runbook.Read("three-machines");
        var initIndex = installation.FindIndex(step => step.Command.Contains("cluster init", StringComparison.Ordinal));
        Assert.InRange(initIndex + 1, 1, 10);
        var configureIndex = installation.FindIndex(step =>
            step.Command.Contains("configure", StringComparison.Ordinal)
        );
        await Runbook.RunAsync(testbed, installation[..configureIndex]);
        if (backend == "etcd")
        {
            await StartAndSelectEtcdAsync(testbed, installation[configureIndex].Command);
        }

        await Runbook.RunAsync(testbed, installation[configureIndex..initIndex]);
        await AssertBlockedPeerPortIsExplainedAsync(testbed);
        await Runbook.RunAsync(testbed, installation[initIndex..]);
        await AssertMistakesAreExplainedAsync(testbed);
        await AssertRetireNeedsConfirmationAsync(testbed);
        await AssertMachineHasNoOtherSecretsAsync(testbed, 1);
        await AssertSystemdUnitValidAsync(testbed, 1);
        await AssertRestartsAfterKillAsync(testbed, 2);
        await AssertFailsWithInvalidConfigAsync(testbed, 3);

        var machines = Runbook.Read("machines");
        var addMachine = Runbook.Find(machines, "ordo4");
        var backUp = Runbook.Read("back-up");
        (string Name, List<Runbook.Step> Steps)[] remainingRunbooks =
        [
            ("machines", machines[..addMachine]),
            WholePage("disk-full"),
            // BucketDrillTests runs the steps that need a bucket.
            ("back-up", backUp[..Runbook.Find(backUp, "restic.env")]),
            WholePage("restore"),
            WholePage("roll-back"),
            WholePage("upgrade"),
            ("machines", machines[addMachine..]),
            WholePage("admin-token"),
            WholePage("renew-certificates"),
            WholePage("recover"),
            WholePage("standby"),
        ];
        foreach (var (runbook, steps) in remainingRunbooks)
        {
            await Runbook.RunAsync(
                testbed,
                backend == "etcd" ? WithEtcdSection(steps, runbook, $"ordo-{runbook}/") : steps
            );
        }

        await AssertRestoreKeepsOwnerAndFollowsNoLinkAsync(testbed);
        await AssertRetireKeepsTheNewestDataInRetiredAsync(testbed);

        var pages = Directory
            .GetFiles(Path.Combine(Repository.Root, "docs", "guides", "runbooks"))
            .Select(Path.GetFileNameWithoutExtension);
        Assert.Equal(
            remainingRunbooks
                .Select(runbook => runbook.Name)
                .Union(["three-machines"], StringComparer.Ordinal)
                .Order(StringComparer.Ordinal),
            pages.Order(StringComparer.Ordinal)
        );

        static (string, List<Runbook.Step>) WholePage(string name) => (name, Runbook.Read(name));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Cluster_with_a_standby_is_restored_on_new_machines(string backend)
    {
        await using var testbed = await MultiHostTestbed.StartAsync(Runbook.OperatorHost);
        await CreateReleaseArchiveAsync(testbed.GetHomeDirectory(Runbook.OperatorHost));
        var installation = Runbook.Read("three-machines");
        var configure = Runbook.Find(installation, "cluster configure");
        var backUp = Runbook.Read("back-up");
        var setUpBackups = backUp[..Runbook.Find(backUp, "ordo.backup")];
        var standby = Runbook.Read("standby");
        var addStandby = standby[Runbook.Find(standby, "--standby")..Runbook.Find(standby, "cluster status")];
        var restore = Runbook.Read("restore");
        var retire = Runbook.Find(restore, "ordo-retire");

        await Runbook.RunAsync(testbed, installation[..configure]);
        if (backend == "etcd")
        {
            await StartAndSelectEtcdAsync(testbed, installation[configure].Command);
        }

        await Runbook.RunAsync(testbed, [.. installation[configure..], .. setUpBackups, .. addStandby]);
        await Runbook.RunAsync(testbed, restore[..retire]);
        await ReplaceMachinesAsync(testbed);

        await Runbook.RunAsync(testbed, installation[..Runbook.Find(installation, "cluster init")]);
        var steps = restore[retire..Runbook.Find(restore, "ordo-backup.timer", retire)]
            .ConvertAll(step =>
                step with
                {
                    Command = step.Command.Replace("/var/lib/ordo-backups", "backups", StringComparison.Ordinal),
                }
            );
        var readId = new Runbook.Step(1, "ordo backup verify backups --json | jq -r .clusterId > cluster-id");
        await Runbook.RunAsync(
            testbed,
            backend == "etcd" ? WithEtcdSection(steps, "restore", "ordo-prod-2/", readId) : steps
        );

        // The restored cluster has the user 'backup' already.
        await Runbook.RunAsync(testbed, setUpBackups);
        await Runbook.RunAsync(
            testbed,
            new Runbook.Step(Runbook.OperatorHost, "./ordo next shop.invoices --date 2026-12-31", "INV-2026-00002")
        );

        // The hosts have no DNS server, so the lookup fails with a temporary error.
        var misspelled = await testbed.RunShellOnHostAsync(
            Runbook.OperatorHost,
            "./ordo cluster add odro4:7412 --timeout 2s"
        );
        misspelled.AssertFailedWithOneErrorLine(ExitCodes.Rejected, "the host name cannot be resolved");
    }

    [Fact]
    public void Restore_of_three_machines_needs_at_most_nine_commands_on_one_screen()
    {
        var steps = Runbook.Read("restore").FindAll(step => !step.IsAddedByTest);
        var first = steps.FindIndex(IsRetire);
        var last = steps.FindIndex(step => step.Command.Contains("seq resume", StringComparison.Ordinal));
        var commands = steps[first..(last + 1)];

        var lines = File.ReadLines(Repository.GetFullPath("docs/guides/runbooks/restore.md"));
        Assert.Contains(lines.Take(35), line => line.Contains("seq resume", StringComparison.Ordinal));
        Assert.Equal(0, first);
        Assert.InRange(commands.Count, 1, 9);
        Assert.Equal(3, commands.TakeWhile(IsRetire).Count());
        Assert.All(commands, step => Assert.DoesNotMatch("[&;|(]", step.Command));
    }

    private static bool IsRetire(Runbook.Step step) => step.Command == "ordo-retire --yes";

    /// <summary>Follows the page's section for etcd in a runbook that creates a new cluster.</summary>
    /// <param name="readId">Writes the ID to the file <c>cluster-id</c>. By default, the old cluster is asked.</param>
    private static List<Runbook.Step> WithEtcdSection(
        List<Runbook.Step> steps,
        string runbook,
        string prefix,
        Runbook.Step? readId = null
    )
    {
        var section = Runbook.ReadEtcdSection(runbook == "roll-back" ? "restore" : runbook);
        if (section is not [var terminate, ..])
        {
            return steps;
        }

        var filledIn = section.Select(step =>
            step with
            {
                Command = step
                    .Command.Replace("CLUSTER-ID", "\"$(cat cluster-id)\"", StringComparison.Ordinal)
                    .Replace("ordo-prod-2/", prefix, StringComparison.Ordinal),
            }
        );
        Runbook.Step[] idSteps = readId is not null
            ? [readId]
            :
            [
                new(Runbook.OperatorHost, "./ordo cluster status --json | jq -r .id > cluster-id"),
                new(Runbook.OperatorHost, $"scp cluster-id ordo{terminate.Host}:"),
            ];
        var retire = steps.FindIndex(IsRetire);
        return [.. steps[..retire], .. idSteps, .. filledIn, .. steps[retire..]];
    }

    /// <summary>Runs on a machine that has backups, and whose member has run.</summary>
    private static async Task AssertRetireKeepsTheNewestDataInRetiredAsync(MultiHostTestbed testbed)
    {
        const string Retire = "ordo-retire --yes > output";
        const string Restore =
            "ordo restore $(ls /var/lib/ordo-backups/*.manifest | tail -n 1) --config /etc/ordo/ordo.json "
            + "--export-newer retire.json --accept-key-conflicts";
        const string IsProduction = "cmp production /var/lib/ordo/retired/member";
        await Runbook.RunAsync(
            testbed,
            new Runbook.Step(1, "systemctl stop ordo; cp /var/lib/ordo/member production"),
            new Runbook.Step(1, "install -d -o ordo /var/lib/ordo/retired; touch /var/lib/ordo/retired/earlier"),
            new Runbook.Step(1, $"{Retire}; {IsProduction}; grep 'retired.~.~ .* older data' output"),
            new Runbook.Step(1, $"{Retire}; {IsProduction}; grep 'no data to move' output"),
            new Runbook.Step(1, $"{Restore}; {Retire}; {IsProduction}; grep 'retired.~.~ .* a restore that' output")
        );
    }

    /// <summary>Leaves only the directory <c>prod</c>, the exported numbers, and a copy of the backups.</summary>
    private static Task ReplaceMachinesAsync(MultiHostTestbed testbed) =>
        Runbook.RunAsync(
            testbed,
            [
                new(1, "systemctl disable --now ordo-backup.timer; systemctl stop ordo-backup"),
                new(1, "cp -r /var/lib/ordo-backups backups; umount /var/lib/ordo-backups"),
                .. Enumerable
                    .Range(1, 4)
                    .Select(host => new Runbook.Step(
                        host,
                        "systemctl stop ordo; rm -rf /etc/ordo /var/lib/ordo* member-*"
                    )),
                new(Runbook.OperatorHost, "./ordo context delete prod"),
            ]
        );

    private static Task AssertRetireNeedsConfirmationAsync(MultiHostTestbed testbed) =>
        Runbook.RunAsync(
            testbed,
            new Runbook.Step(1, "ordo-retire --help && ! ordo-retire && ! ordo-retire --yes --help"),
            new Runbook.Step(1, "systemctl is-active ordo && systemctl is-enabled ordo")
        );

    /// <summary>Runs as root on a machine that has backups, with the leftovers of an interrupted restore.</summary>
    private static async Task AssertRestoreKeepsOwnerAndFollowsNoLinkAsync(MultiHostTestbed testbed)
    {
        const string Restore =
            "ordo restore $(ls /var/lib/ordo-backups/*.manifest | tail -n 1) "
            + "--config /etc/ordo/ordo.json --data target --export-newer target.json --accept-key-conflicts";
        await Runbook.RunAsync(
            testbed,
            new Runbook.Step(1, "systemctl stop ordo-backup.timer ordo-backup.service"),
            new Runbook.Step(1, "install -d -o ordo target && touch target/restoring target/partial"),
            new Runbook.Step(1, "mkdir victim && ln -s ../victim target/snapshots")
        );

        (await testbed.RunShellOnHostAsync(1, Restore)).AssertFailedWithOneErrorLine(1, "symbolic link");

        await Runbook.RunAsync(
            testbed,
            new Runbook.Step(1, $"systemctl stop ordo && rmdir victim && rm target/snapshots && {Restore}"),
            new Runbook.Step(1, "find target ! -user ordo | wc -l", "0"),
            new Runbook.Step(1, "systemctl start ordo"),
            new Runbook.Step(Runbook.OperatorHost, "until ./ordo cluster health --strict; do sleep 1; done")
        );
    }

    /// <summary>Runs etcd with mutual TLS on the operator's machine, which no runbook stops.</summary>
    private static async Task StartAndSelectEtcdAsync(MultiHostTestbed testbed, string configureCommand)
    {
        // The hosts do not share this machine's PATH.
        Prerequisite.RequirePrograms("etcd");
        var home = testbed.GetHomeDirectory(Runbook.OperatorHost);
        (await TestChildProcess.RunAsync(home, "/bin/sh", ["-c", "cp \"$(command -v etcd)\" ."])).AssertSuccess();

        var address = $"10.0.0.{Runbook.OperatorHost}";
        var script = $"""
            ./ordo certs create --out certs --host {address}
            ./etcd --listen-client-urls https://{address}:2379 --advertise-client-urls https://{address}:2379 \
              --cert-file certs/member.pem --key-file certs/member.key \
              --client-cert-auth --trusted-ca-file certs/ca.pem > etcd.log 2>&1 &
            {configureCommand} --etcd https://{address}:2379
            cp certs/ca.pem prod/etcd-ca.pem
            cp certs/member.pem prod/etcd-client.pem
            cp certs/member.key prod/etcd-client.key
            """;
        await Runbook.RunAsync(testbed, new Runbook.Step(Runbook.OperatorHost, script));
    }

    private static async Task AssertBlockedPeerPortIsExplainedAsync(MultiHostTestbed testbed)
    {
        const string Rules =
            "table ip blocked { chain input { type filter hook input priority 0; tcp dport 7412 drop; }; }";
        (await testbed.RunShellOnHostAsync(3, $"nft '{Rules}'")).AssertSuccess();

        var init = await testbed.RunShellOnHostAsync(
            Runbook.OperatorHost,
            "./ordo cluster init --context prod --timeout 8s"
        );

        Assert.NotEqual(0, init.ExitCode);
        Assert.Matches("Member 3 .* no firewall blocks its peer port", init.ErrorLines[^1]);
        TestContext.Current.TestOutputHelper!.WriteLine($"{init}");
        (await testbed.RunShellOnHostAsync(3, "nft delete table ip blocked")).AssertSuccess();
    }

    private static async Task AssertMistakesAreExplainedAsync(MultiHostTestbed testbed)
    {
        (await testbed.RunShellOnHostAsync(Runbook.OperatorHost, "./ordo cluster init")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "already initialized"
        );
        (
            await testbed.RunShellOnHostAsync(
                Runbook.OperatorHost,
                "./ordo cluster configure ordo1 ordo2 odro3 --out prod"
            )
        ).AssertFailedWithOneErrorLine(2, "'odro3' cannot be resolved");

        await Runbook.RunAsync(testbed, new Runbook.Step(Runbook.OperatorHost, "scp -r prod/member-2 ordo1:"));
        (await testbed.RunShellOnHostAsync(1, "sh member-2/install")).AssertFailedWithOneErrorLine(1, "own bundle");
        Directory.Delete(testbed.GetPath(1, "/root/member-2"), recursive: true);
    }

    private static async Task AssertMachineHasNoOtherSecretsAsync(MultiHostTestbed testbed, int host)
    {
        var token = File.ReadAllText(testbed.GetPath(Runbook.OperatorHost, "/root/prod/admin.token")).Trim();
        var search = await testbed.RunShellOnHostAsync(host, $"grep -rl -e 'PRIVATE KEY' -e {token} /root /etc /var");
        Assert.Equal(["/etc/ordo/member.key"], search.OutputLines.Except(["/etc/ordo/etcd-client.key"]));
    }

    /// <summary>
    /// Asserts that systemd reports no problems with the unit and rates its security exposure at 2 of 10 or less.
    /// </summary>
    private static async Task AssertSystemdUnitValidAsync(MultiHostTestbed testbed, int host)
    {
        var verified = await testbed.RunShellOnHostAsync(host, "systemd-analyze verify ordo.service");
        Assert.Equal([], verified.AssertSuccess().Concat(verified.ErrorLines));
        (
            await testbed.RunShellOnHostAsync(host, "systemd-analyze security --threshold=20 ordo.service")
        ).AssertSuccess();
    }

    private static async Task AssertRestartsAfterKillAsync(MultiHostTestbed testbed, int host)
    {
        (await testbed.RunShellOnHostAsync(host, "systemctl kill --signal=KILL ordo")).AssertSuccess();
        await Eventually.TrueAsync("the member runs again", async () =>
            (
                await testbed.RunShellOnHostAsync(host, "systemctl show --property=NRestarts,ActiveState ordo")
            ).OutputLines
                is ["NRestarts=1", "ActiveState=active"]
                    or ["ActiveState=active", "NRestarts=1"]
        );
    }

    private static async Task AssertFailsWithInvalidConfigAsync(MultiHostTestbed testbed, int host)
    {
        Assert.Equal(
            ["Result=success"],
            (
                await testbed.RunShellOnHostAsync(host, "systemctl stop ordo; systemctl show --property=Result ordo")
            ).AssertSuccess()
        );
        var started = await testbed.RunShellOnHostAsync(
            host,
            "cp -a /etc/ordo/ordo.json right; echo '{ \"typo\": 1 }' > /etc/ordo/ordo.json; systemctl start ordo"
        );
        Assert.NotEqual(0, started.ExitCode);
        Assert.Equal(["failed"], (await testbed.RunShellOnHostAsync(host, "systemctl is-failed ordo")).AssertSuccess());
        Assert.Contains((await testbed.RunShellOnHostAsync(host, "journalctl --unit=ordo")).AssertSuccess(), line =>
            line.Contains("typo", StringComparison.Ordinal)
        );
        (await testbed.RunShellOnHostAsync(host, "mv right /etc/ordo/ordo.json; systemctl start ordo")).AssertSuccess();
    }

    /// <summary>
    /// Creates an archive like that of <c>eng/release</c>, but with a script that launches the test build of
    /// <c>ordo</c>.
    /// </summary>
    internal static async Task CreateReleaseArchiveAsync(string folder)
    {
        var releaseFolder = Directory.CreateDirectory(Path.Combine(folder, ReleaseArchiveName)).FullName;
        (
            await TestChildProcess.RunAsync(Repository.Root, "/bin/cp", ["-r", "deploy/.", releaseFolder])
        ).AssertSuccess();
        File.WriteAllText(Path.Combine(releaseFolder, "ordo"), MultiHostTestbed.OrdoLauncherScriptText);
        File.WriteAllText(Path.Combine(releaseFolder, "librocksdb.so"), "The launched program has its own copy.");
        (
            await TestChildProcess.RunAsync(
                folder,
                "/bin/sh",
                [
                    "-c",
                    $"chmod +x {ReleaseArchiveName}/ordo && tar -czf {ReleaseArchiveName}.tar.gz {ReleaseArchiveName} && rm -r {ReleaseArchiveName}",
                ]
            )
        ).AssertSuccess();
    }
}
