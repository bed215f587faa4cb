namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>
/// The steps that the tests add to the runbooks. They cause the failure that a page starts from, act as the
/// applications, and check the result. They have the same prompts as the pages' commands.
/// </summary>
internal static class RunbookScenario
{
    private const string TakeLastBackup =
        "ordo1# systemctl stop ordo-backup.timer ordo-backup.service; systemctl start ordo-backup.service";

    private static readonly Dictionary<string, Addition[]> Additions = new()
    {
        ["back-up"] =
        [
            Before("user create", "ordo1# mkdir -p /var/lib/ordo-backups && mount -t tmpfs none /var/lib/ordo-backups"),
        ],
        ["machines"] =
        [
            // The new disk is small, so that the page disk-full can fill it.
            Before(
                "cluster replace",
                "ordo3# systemctl stop ordo; rm -r /etc/ordo /var/lib/ordo; mkdir /var/lib/ordo; "
                    + "mount -t tmpfs -o size=200m none /var/lib/ordo"
            ),
        ],
        ["disk-full"] =
        [
            Before(
                "df -h",
                "ordo3# dd if=/dev/zero of=/var/lib/ordo/old-dump bs=1M 2>/dev/null || true",
                "you$ until (./ordo cluster health || true) | grep -i 'member 3.*disk'; do sleep 1; done"
            ),
        ],
        ["restore"] =
        [
            Before(
                "ordo-retire",
                "you$ ./ordo next orders",
                TakeLastBackup,
                "you$ ./ordo next orders --count 11; sqlite3 shop.db 'CREATE TABLE documents (sequence, number)'",
                "you$ sqlite3 shop.db "
                    + "\"INSERT INTO documents VALUES ('orders', 12), ('shop.invoices', 'INV-2026-00001')\""
            ),
            Before("ordo restore /var", "ordo1# rm -rf /var/lib/ordo/retired*"),
            Before("cluster health", ExpectNextOrder(13), "each# test -z \"$(find /var/lib/ordo ! -user ordo)\""),
            Before("--data drill", "you$ ./ordo backup backups/"),
            Before("--server", "you$ until curl -fsS http://127.0.0.1:8410/health/ready; do sleep 1; done"),
        ],
        ["roll-back"] =
        [
            Before(
                "stop ordo-backup.timer",
                TakeLastBackup,
                "ordo1# cd /var/lib/ordo-backups; "
                    + "cp \"$(ls *.manifest | tail -n 1)\" 00000042-20270103T033500Z.manifest",
                "you$ ./ordo seq void shop.invoices \"$(./ordo next shop.invoices --date 2026-12-31)\" --reason jam"
            ),
            AtEnd(
                $"{ExpectNextOrder(14)}; ./ordo seq register shop.invoices --voided | grep INV-2026-00002",
                "ordo1# systemctl start ordo-backup && systemctl enable --now ordo-backup.timer"
            ),
        ],
        ["upgrade"] = [Before("install ordo", "each# cp /usr/local/bin/ordo /usr/local/bin/librocksdb.so .")],
        ["renew-certificates"] =
        [
            Before(
                "cluster configure",
                ReissueCertificate(member: 3, days: 5, name: "soon"),
                "you$ scp soon.pem soon.key ordo3:",
                "ordo3# cat soon.key > /etc/ordo/member.key; cat soon.pem > /etc/ordo/member.pem",
                "you$ until ./ordo cluster health | grep 'The certificate of member 3 expires'; do sleep 1; done",
                ReissueCertificate(member: 2, days: -1, name: "old"),
                "you$ scp old.pem old.key ordo2:",
                "ordo2# cat old.key > /etc/ordo/member.key; cat old.pem > /etc/ordo/member.pem; "
                    + "! systemctl restart ordo"
            ),
            AtEnd("you$ ./ordo cluster health > health; ! grep warning health"),
        ],
        ["recover"] =
        [
            Before(
                "ordo-retire",
                @"you$ printf '%s\n' orders,20 shop.invoices,INV-2026-00001 > used.csv",
                "ordo2# systemctl stop ordo; rm -r /var/lib/ordo/*",
                "ordo3# systemctl stop ordo; rm -r /var/lib/ordo/*"
            ),
            Before("seq create receipts", ExpectNextOrder(21)),
        ],
        ["standby"] =
        [
            Before("--standby ordo4", "ordo4# rm -r /var/lib/ordo/*"),
            Before(
                "cluster status",
                "ordo4# until curl -fsS --cacert /etc/ordo/ca.pem https://127.0.0.1:7410/health/ready; do sleep 1; done"
            ),
            Before(
                "ordo-retire",
                @"you$ printf '%s\n' orders,30 receipts,100000 shop.invoices,INV-2026-00001 > used.csv"
            ),
            Before("configure ordo1 ordo2 - ordo4", ExpectNextOrder(31)),
        ],
        ["standby#etcd"] =
        [
            Before(
                "--etcd-prefix",
                "ordo4# journalctl --sync; journalctl --identifier ordo --lines 1 | grep 'has saved all'",
                "ordo4# test \"$(systemctl show --property=SubState --value ordo)\" = failed"
            ),
        ],
    };

    /// <summary>Inserts the test's own steps among those of a page.</summary>
    /// <param name="name">The page's name, followed by <c>#etcd</c> for its section on etcd.</param>
    public static List<Runbook.Step> AddTo(string name, List<Runbook.Step> pageSteps)
    {
        // Insert from the end, so that the positions of the earlier steps stay valid.
        List<Runbook.Step> steps = [.. pageSteps];
        foreach (var addition in Additions.GetValueOrDefault(name, []).OrderByDescending(FindPosition))
        {
            var added = addition.Lines.SelectMany(line => Runbook.Parse(line + "\n"));
            steps.InsertRange(FindPosition(addition), added.Select(step => step with { IsAddedByTest = true }));
        }

        return steps;

        int FindPosition(Addition addition) =>
            addition.NextCommand is { } text ? Runbook.Find(pageSteps, text) : pageSteps.Count;
    }

    private static Addition Before(string nextCommand, params string[] lines) => new(nextCommand, lines);

    private static Addition AtEnd(params string[] lines) => new(NextCommand: null, lines);

    private static string ExpectNextOrder(int id) => $"you$ test \"$(./ordo next orders)\" = {id}";

    /// <summary>Writes NAME.key, and NAME.pem with a member's certificate that expires after some days.</summary>
    private static string ReissueCertificate(int member, int days, string name)
    {
        var files = $"prod/member-{member}/member";
        return $"you$ openssl x509 -x509toreq -copy_extensions copy -in {files}.pem -key {files}.key | "
            + $"openssl x509 -req -copy_extensions copy -CA prod/ca.pem -CAkey prod/ca.key -days {days} "
            + $"-out {name}.pem; cp {files}.key {name}.key";
    }

    /// <param name="NextCommand">The lines precede the page's first command with this text. Null means the end.</param>
    private sealed record Addition(string? NextCommand, string[] Lines);
}
