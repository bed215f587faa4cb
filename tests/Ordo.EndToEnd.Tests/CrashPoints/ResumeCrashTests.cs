using System.Globalization;
using System.Net;
using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a restored member and <c>ordo seq resume</c> at each of the member's crash points.</summary>
/// <remarks>
/// The file names the plain sequence <c>invoices</c> and the daily sequence <c>receipts</c>. It omits <c>tickets</c>.
/// </remarks>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class ResumeCrashTests
{
    private const int LastInvoice = 100;
    private const int LastReceipt = 7;
    private const int Skip = 50;

    /// <summary>The backup has one ticket.</summary>
    private const int NextTicket = 2 + Skip;

    /// <summary>With this many periods, the CLI needs three commands to resume the receipts.</summary>
    private static readonly string[] Days =
    [
        .. Enumerable
            .Range(0, 2_500)
            .Select(day => new DateOnly(2020, 1, 1).AddDays(day).ToString("O", CultureInfo.InvariantCulture)),
    ];

    private static readonly string[] Resume = ["seq", "resume", "--used=used.csv", "--all", $"--skip={Skip}", "--yes"];

    [Fact]
    public Task Interrupted_resume_leaves_no_sequence_partly_resumed_and_can_be_repeated() =>
        ExploreAsync("resume", async (cluster, workload) =>
        {
            (await RunAsync(cluster, Resume)).AssertSuccess();
            await AssertResumedAsync(cluster, workload, NextTicket);
        });

    [Fact]
    public Task Backup_of_an_interrupted_resume_requires_naming_the_sequences_that_were_suspended() =>
        ExploreAsync("resume-backup", async (cluster, workload) =>
        {
            var wereReceiptsSuspended = await AreReceiptsSuspendedAsync(cluster, workload);
            (await RunAsync(cluster, "backup", "second.backup")).AssertSuccess();
            await cluster.KillAndDeleteMemberAsync(1);
            await RestoreAsync(cluster, "second.backup");
            cluster.StartMember(1);
            await cluster.WaitUntilReadyAsync(1);
            Assert.True(await AreReceiptsSuspendedAsync(cluster, workload));

            // Omitting the receipts is safe only if the second backup has all their numbers.
            await File.WriteAllLinesAsync(cluster.GetPath("plain.csv"), [$"invoices,{LastInvoice}", "tickets,500"]);
            string[] resume = ["seq", "resume", "--used=plain.csv", "--all", "--accept-incomplete=receipts", "--yes"];
            var result = await RunAsync(cluster, resume);
            Assert.Equal(wereReceiptsSuspended ? 1 : 0, result.ExitCode);
            Assert.Equal(wereReceiptsSuspended, await AreReceiptsSuspendedAsync(cluster, workload));
            if (wereReceiptsSuspended)
            {
                (await RunAsync(cluster, "seq", "resume", "--used=used.csv", "--all", "--yes")).AssertSuccess();
            }

            await AssertResumedAsync(cluster, workload, nextTicket: 501);
        });

    /// <summary>Interrupts the resume at each point, restarts the member, and lets the test continue.</summary>
    private static async Task ExploreAsync(string name, Func<OrdoServeCluster, Workload, Task> afterRestart)
    {
        await using var cluster = await StartClusterAsync(1);
        var member = cluster.GetMemberClient(1);
        var original = await Workload.PopulateAsync(member);
        (
            await RunAsync(cluster, "seq", "create", "receipts", "--format={yyyy}-{MM}-{dd}/{id}", "--period=day")
        ).AssertSuccess();
        (await RunAsync(cluster, "backup", "ordo.backup")).AssertSuccess();
        await cluster.KillAndDeleteMemberAsync(1);
        var receipts = Days.Select(day => $"receipts,{day}/{LastReceipt}");
        await File.WriteAllLinesAsync(cluster.GetPath("used.csv"), receipts.Append($"invoices,{LastInvoice}"));

        var hasCrashedBetweenBatches = false;
        await CrashPointExplorer.ExploreAsync(name, "fdatasync", async run =>
        {
            var workload = original with { LastId = LastInvoice, FencingToken = null };
            await RestoreAsync(cluster, "ordo.backup");
            await run.CrashMemberAsync(cluster, 1, async exited =>
            {
                await workload.SendAsync(member, HttpMethod.Get, "v1/sequences", stop: exited);
                await using var resume = Start(cluster, Resume);
                await resume.ExitCodeTask.WaitAsync(exited);
            });
            cluster.StartMember(1);
            await cluster.WaitUntilReadyAsync(1);

            var sequence = (await workload.SendAsync(member, HttpMethod.Get, "v1/sequences/receipts")).BodyJson;
            if (sequence.GetProperty("suspended").GetBoolean())
            {
                hasCrashedBetweenBatches |=
                    sequence.GetProperty("register").GetProperty("periods").GetArrayLength() > 0;
                await workload.AssertSuspendedAsync(member, $"receipts/next?date={Days[0]}");
                await workload.AssertSuspendedAsync(member, $"receipts/next?date={Days[^1]}");
                await workload.AssertSuspendedAsync(member, "new/next");
            }
            else
            {
                await AssertReceiptsContinueAsync(member, workload);
            }

            await afterRestart(cluster, workload);
            await cluster.KillAndDeleteMemberAsync(1);
        });
        Assert.True(hasCrashedBetweenBatches, "No crash left the receipts with only some of their periods.");
    }

    private static async Task AssertResumedAsync(OrdoServeCluster cluster, Workload workload, int nextTicket)
    {
        var member = cluster.GetMemberClient(1);
        await workload.AssertIntactAsync(member);
        await AssertReceiptsContinueAsync(member, workload);
        foreach (var (name, id) in new[] { ("tickets", nextTicket), ("new", 1) })
        {
            var response = await workload.SendAsync(
                member,
                HttpMethod.Post,
                $"v1/sequences/{name}/next",
                idempotencyKey: "check"
            );
            Assert.Equal(id, response.FirstIssuedId);
        }
    }

    /// <summary>Checks a sample of the periods, without consuming a number.</summary>
    private static async Task AssertReceiptsContinueAsync(MemberHttpClient member, Workload workload)
    {
        foreach (var day in Days.Chunk(250).Select(days => days[^1]))
        {
            var preview = await workload.SendAsync(member, HttpMethod.Get, $"v1/sequences/receipts/preview?date={day}");
            Assert.True(preview.StatusCode == HttpStatusCode.OK, preview.Body);
            Assert.Equal($"{day}/{LastReceipt + 1}", preview.BodyJson.GetProperty("number").GetString());
        }
    }

    private static async Task<bool> AreReceiptsSuspendedAsync(OrdoServeCluster cluster, Workload workload)
    {
        var response = await workload.SendAsync(cluster.GetMemberClient(1), HttpMethod.Get, "v1/sequences/receipts");
        return response.BodyJson.GetProperty("suspended").GetBoolean();
    }

    private static async Task RestoreAsync(OrdoServeCluster cluster, string backup) =>
        (await cluster.RunOrdoAsync(["restore", backup, "--config=ordo.json", "--data=member-1"])).AssertSuccess();

    private static async Task<ProcessResult> RunAsync(OrdoServeCluster cluster, params string[] arguments)
    {
        await using var process = Start(cluster, arguments);
        return await process.WaitForResultAsync();
    }

    private static TestChildProcess Start(OrdoServeCluster cluster, string[] arguments) =>
        TestChildProcess.Start(
            cluster.WorkingDirectory,
            cluster.ExecutablePath,
            [.. arguments, "--server", cluster.GetMemberClient(1).ApiAddress],
            new Dictionary<string, string> { ["ORDO_TOKEN"] = Workload.OperatorToken }
        );
}
