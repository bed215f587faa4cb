namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Follows the runbooks to upload backups to SeaweedFS, and to recover after the loss of the site.</summary>
[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class BucketDrillTests : IAsyncLifetime
{
    private const int BucketHost = 4;
    private const int You = Runbook.OperatorHost;
    private const string Restic = "set -a; . ./restic.env; restic --no-lock";

    private MultiHostTestbed? _testbed;

    private MultiHostTestbed Testbed => _testbed!;

    public async ValueTask InitializeAsync()
    {
        Prerequisite.RequirePrograms("restic", "jq");
        _testbed = await MultiHostTestbed.StartAsync(You);
    }

    public ValueTask DisposeAsync() => _testbed?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Cluster_is_recovered_from_the_encrypted_bucket_alone()
    {
        var installation = Runbook.Read("three-machines");
        var backup = Runbook.Read("back-up");
        var download = backup.FindLastIndex(step => step.Command == "scp restic.env ordo1:");
        var newContext = Runbook.Find(backup, "context update");
        await StartBucketAsync();
        await RunbookTests.CreateReleaseArchiveAsync(Testbed.GetHomeDirectory(You));
        await Runbook.RunAsync(Testbed, installation);
        await Runbook.RunAsync(Testbed, backup[..download]);
        await RunAsync(1, "systemctl stop ordo-backup.timer ordo-backup.service");

        await RunAsync(You, "./ordo seq create orders; ./ordo next orders --key first");
        await AssertOnlyCompleteUploadIsConfirmedAsync();
        await AssertBucketHasNoPlaintextAsync();

        // These steps issue more orders, and fill the application's database.
        await Runbook.RunAsync(
            Testbed,
            Runbook
                .Read("restore")
                .Where(step => step.IsAddedByTest && step.Command.Contains("shop.db", StringComparison.Ordinal))
        );
        await DestroySiteAsync();

        await Runbook.RunAsync(Testbed, installation[..Runbook.Find(installation, "cluster init")]);
        await Runbook.RunAsync(Testbed, backup[download..newContext]);
        var restore = Runbook.Read("restore");
        var (unpack, resume) = (Runbook.Find(restore, "ordo restore"), Runbook.Find(restore, "seq resume"));
        await Runbook.RunAsync(Testbed, restore[Runbook.Find(restore, "ordo-retire")..unpack]);
        var command = restore[unpack].Command.Replace("/var/lib/ordo-backups", "backups", StringComparison.Ordinal);
        var token = await RunAsync(1, $"{command} --drop-all-users --json > report; jq -r .adminToken report");
        File.WriteAllLines(Testbed.GetPath(You, "/root/prod/admin.token"), token);
        await Runbook.RunAsync(Testbed, backup[newContext..]);
        await Runbook.RunAsync(Testbed, restore[(unpack + 1)..(resume + 1)]);

        Assert.Equal(["1", "13"], await RunAsync(You, "./ordo next orders --key first; ./ordo next orders"));
        Assert.Equal(["INV-2026-00002"], await RunAsync(You, "./ordo next shop.invoices --date 2026-12-31"));

        // The uploads of the new cluster form a group of their own, so they cannot expire those of the lost one.
        backup[Runbook.Find(backup, "restic init")] = new Runbook.Step(
            1,
            "systemctl stop ordo-backup.timer ordo-backup"
        );
        await Runbook.RunAsync(Testbed, backup[..download]);
        Assert.Equal(["2"], await RunAsync(You, $"{Restic} snapshots --json | jq 'unique_by(.hostname) | length'"));
    }

    private async Task StartBucketAsync()
    {
        // The hosts do not share this machine's PATH.
        var copy = await TestChildProcess.RunAsync(
            Testbed.GetHomeDirectory(BucketHost),
            "/bin/sh",
            ["-c", "PATH=$0:$PATH; cp \"$(command -v weed)\" .", Repository.GetFullPath("artifacts/seaweedfs/bin")]
        );
        Prerequisite.Require(copy.ExitCode == 0, "SeaweedFS");
        const string Settings = """
            RESTIC_REPOSITORY=s3:http://10.0.0.4:8333/ordo-backups
            RESTIC_PASSWORD=password
            AWS_ACCESS_KEY_ID=id
            AWS_SECRET_ACCESS_KEY=secret
            """;
        File.WriteAllLines(Testbed.GetPath(You, "/root/restic.env"), [Settings]);
        File.WriteAllLines(Testbed.GetPath(BucketHost, "/root/restic.env"), [Settings]);
        const string Start = """
            mkdir bucket
            systemd-run --unit=s3 --property=EnvironmentFile=/root/restic.env /root/weed server -dir=/root/bucket \
              -ip=10.0.0.4 -s3 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 \
              -volume.minFreeSpace=0
            curl --silent --retry 100 --retry-delay 1 --retry-connrefused 10.0.0.4:8333
            """;
        await RunAsync(BucketHost, Start);
    }

    private async Task AssertOnlyCompleteUploadIsConfirmedAsync()
    {
        const string ListBackups = "ls /var/lib/ordo-backups/*.manifest";
        const string ReadConfirmations = """
            curl -fsS --cacert prod/ca.pem --oauth2-bearer "$(cat prod/admin.token)" 'https://ordo[1-3]:7410/metrics' |
              grep ^ordo_backup_confirmed | cut -d ' ' -f 2
            """;
        var backups = await RunAsync(1, ListBackups);
        var confirmations = await RunAsync(You, ReadConfirmations);

        await RunAsync(BucketHost, "systemctl kill --signal=STOP s3");
        await RunAsync(1, "echo UPLOAD_TIMEOUT=2s >> /etc/ordo/restic.env; ! systemctl start ordo-backup");
        Assert.Equal(backups.Count + 1, (await RunAsync(1, ListBackups)).Count);
        Assert.Equal(confirmations, await RunAsync(You, ReadConfirmations));

        await RunAsync(BucketHost, "systemctl kill --signal=CONT s3");
        const string LeaveStaleLock = """
            set -a; . /etc/ordo/restic.env
            mkfifo endless
            restic backup --stdin 0<> endless &
            until restic --no-lock list locks | grep .; do :; done
            kill -KILL $!; wait
            """;
        await RunAsync(1, LeaveStaleLock);
        await RunAsync(1, "sed -i /UPLOAD_TIMEOUT/d /etc/ordo/restic.env; systemctl start ordo-backup");
        Assert.NotEmpty((await RunAsync(You, ReadConfirmations)).Except(confirmations));
    }

    /// <summary>Downloads the objects, because SeaweedFS may compress them on its disk.</summary>
    private async Task AssertBucketHasNoPlaintextAsync()
    {
        const string Search = $"""
            {Restic} list packs > packs
            sed -E 's|^..|10.0.0.4:8888/buckets/ordo-backups/data/&/&|' packs | xargs curl -fsS > objects
            test -s objects
            ! grep -F -e shop.invoices -e .manifest objects
            """;
        await RunAsync(1, "grep -rqF shop.invoices /var/lib/ordo-backups");
        await RunAsync(You, Search);
    }

    private async Task DestroySiteAsync()
    {
        await RunAsync(1, "umount /var/lib/ordo-backups; ! systemctl start ordo-backup");
        await RunAsync(1, "journalctl --sync; journalctl --identifier=ordo-backup | grep 'Mount another volume'");
        for (var host = 1; host <= 3; host++)
        {
            await RunAsync(host, "systemctl stop ordo; rm -rf /etc/ordo /var/lib/ordo* /var/cache/ordo* member-*");
        }

        await RunAsync(You, "./ordo context delete prod; rm -r prod ordo.backup");
    }

    private async Task<IReadOnlyList<string>> RunAsync(int host, string script) =>
        (await Testbed.RunShellOnHostAsync(host, script)).AssertSuccess();
}
