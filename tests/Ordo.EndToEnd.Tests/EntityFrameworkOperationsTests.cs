using System.Text.Json.Nodes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.EntityFrameworkCore.TestApp;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that pending documents get their numbers once an operator has fixed the cluster.</summary>
[Part(TestPart.Variants)]
public sealed class EntityFrameworkOperationsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Plan_resumes_a_restored_cluster_and_the_chain_continues()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync(
            "seq create invoices --format {yyyy}/{MM}/{id} --period year".Split(' ')
        );
        await cluster.RunOrdoAndGetOutputAsync("backup", "empty.backup");
        await using (var original = CreateClient(cluster.GetMemberClient(1)))
        {
            using var before = await StartApplicationAsync(original);
            await WaitForNumberAsync(before, await SaveAsync(before, month: 1));
            await WaitForNumberAsync(before, await SaveAsync(before, month: 2));
            var invoices = original.GetSequence("invoices");
            var unused = await invoices.NextNumberAsync(
                new DateOnly(2026, 2, 1),
                cancellationToken: TestCancellationToken
            );
            await invoices.VoidNumberAsync(unused.Number, "jam", TestCancellationToken);
        }

        await cluster.RunOrdoAndGetOutputAsync("seq", "export-voids", "voids.json");
        await cluster.ReplaceWithBackupAsync("empty.backup");
        await using var restored = CreateClient(cluster.GetMemberClient(1));
        using var application = await StartApplicationAsync(restored);
        var pending = await SaveAsync(application, month: 3);
        await WaitForErrorAsync(application, pending, "suspended");
        await using var context = BillingContext.Create(application);
        Assert.Equal(2, (await context.ReconcileNumbersAsync(cancellationToken: TestCancellationToken)).Count);

        await using var voids = File.OpenRead(Path.Combine(cluster.WorkingDirectory, "voids.json"));
        var options = new ResumeOptions { Voids = [await VoidExport.ReadAsync(voids, TestCancellationToken)] };
        var plan = await context.PlanResumeAsync(options, cancellationToken: TestCancellationToken);
        Assert.Empty(plan.Errors);
        Assert.Contains("invoices", plan.ToString(), StringComparison.Ordinal);
        await plan.ApplyAsync(TestCancellationToken);
        Assert.Equal("2026/03/4", await WaitForNumberAsync(application, pending));
        var chain = await context.Invoices.InStoredOrder("invoices").ToListAsync(TestCancellationToken);
        Assert.Equal(chain[2].ComputeHash(chain[1], lines: []), chain[2].Hash);

        // The restored register cannot know that the first number was 2026/01/1.
        Assert.Empty(await context.ReconcileNumbersAsync(cancellationToken: TestCancellationToken));
    }

    [Fact]
    public async Task Missing_permission_and_full_quota_are_retried()
    {
        var (adminToken, token) = (OrdoToken.Generate(), OrdoToken.Generate());
        await using var cluster = await OrdoServeCluster.StartAsync(members: 1, prepare: prepared =>
        {
            prepared.SetConfigSection("access", new JsonObject { ["adminToken"] = adminToken });
            prepared.SetConfigSection("quotas", new JsonObject { ["diskBytes"] = 1L << 20 });
        });
        await using var admin = CreateClient(cluster.GetMemberClient(1), adminToken);
        await admin.Admin.CreateUserAsync(
            "shop",
            new UserOptions
            {
                Token = token,
                Permissions = new() { Read = [""] },
            },
            TestCancellationToken
        );
        await using var user = CreateClient(cluster.GetMemberClient(1), token);
        using var application = await StartApplicationAsync(user);
        var first = await SaveAsync(application, month: 1);
        await WaitForErrorAsync(application, first, "permission");
        await admin.Admin.UpdateUserAsync(
            "shop",
            new UserUpdate
            {
                Permissions = new() { Admin = ["invoices"], Write = [""] },
            },
            TestCancellationToken
        );
        Assert.Equal("2026/01/1", await WaitForNumberAsync(application, first));

        var filler = admin.GetSequence("filler");
        await filler.CreateAsync(new SequenceOptions { Format = "F{id}" }, TestCancellationToken);
        await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            Task.WhenAll(Enumerable.Range(0, 100).Select(_ => FillAsync()))
        );
        await Assert.ThrowsAsync<OrdoRejectedException>(FillAsync);
        var second = await SaveAsync(application, month: 2);
        await WaitForErrorAsync(application, second, "disk");
        await filler.ClosePeriodAsync("all", TestCancellationToken);
        await filler.TrimAsync("all", TestCancellationToken);
        Assert.Equal("2026/02/2", await WaitForNumberAsync(application, second));

        async Task FillAsync()
        {
            for (var request = 0; request < 10_000; request++)
            {
                await user.GetSequence(filler.Name)
                    .NextNumberAsync(first.IssuedOn, cancellationToken: TestCancellationToken);
            }
        }
    }

    public void Dispose() => _folder.Dispose();

    private static OrdoClient CreateClient(MemberHttpClient member, string? token = null) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [member.ApiAddress],
                Token = token,
                Timeout = Eventually.DefaultTimeout,
            }
        );

    private static async Task<Invoice> SaveAsync(IHost application, int month)
    {
        await using var context = BillingContext.Create(application);
        var invoice = context.Add(new Invoice(id: month, "invoices") { IssuedOn = new(2026, month, 1) }).Entity;
        await context.SaveChangesAsync(TestCancellationToken);
        return invoice;
    }

    private static async Task<string> WaitForNumberAsync(IHost application, Invoice invoice)
    {
        using var timeout = new CancellationTokenSource(Eventually.DefaultTimeout);
        await using var context = BillingContext.Create(application);
        return await context.WaitForNumberAsync(invoice, timeout.Token);
    }

    private static async Task WaitForErrorAsync(IHost application, Invoice invoice, string expected)
    {
        await using var context = BillingContext.Create(application);
        await Eventually.TrueAsync("an attempt has failed", async () =>
        {
            await context.Entry(invoice).ReloadAsync(TestCancellationToken);
            return context.GetNumberStatus(invoice).ErrorMessage is not null;
        });
        Assert.Contains(expected, context.GetNumberStatus(invoice).ErrorMessage, StringComparison.OrdinalIgnoreCase);
    }

    private async Task<IHost> StartApplicationAsync(IOrdoClient client)
    {
        var host = BillingContext.CreateHost(
            options => options.UseSqlite($"Data Source={_folder["billing.db"]}"),
            client
        );
        await using var context = BillingContext.Create(host);
        await context.Database.EnsureCreatedAsync(TestCancellationToken);
        await host.StartAsync(TestCancellationToken);
        return host;
    }
}
