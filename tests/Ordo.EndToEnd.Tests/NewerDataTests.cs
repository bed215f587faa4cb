using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.Replication;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests what a restore does if it can see a state with numbers that its backup lacks.</summary>
public sealed class NewerDataTests
{
    private const string Refusal = "Nothing was restored";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Restore_refuses_newer_retired_data_or_keeps_the_sequences_suspended_for_its_export()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        await NextAsync(member, "order-3");
        await VoidAsync(member, "2026/10/3");
        var retired = await member.RetireAsync();

        (await member.RestoreAsync(backup)).AssertFailedWithOneErrorLine(1, Refusal, $"cluster recover {retired}");
        Assert.False(Directory.Exists(member.Data));
        (await member.RestoreAsync($"{backup} --export-newer newer.json")).AssertSuccess();
        await member.StartMemberAsync();

        (await member.ResumeAsync(["inv,2026/10/2"])).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "--voids");
        using var body = new StringContent("""{"omitted":{}}""", Encoding.UTF8, "application/json");
        var direct = await member.Http.TrySendAsync(HttpMethod.Post, "v1/sequences/inv/resume", body);
        Assert.Equal(HttpStatusCode.Conflict, direct?.StatusCode);
        (await member.ResumeAsync(["inv,2026/10/2"], "--voids newer.json")).AssertSuccess();

        Assert.Equal("2026/10/4", await NextAsync(member, "order-4"));
        var report = (await member.RunAsync("seq report inv --period 2026")).AssertSuccess();
        Assert.Matches(
            "^2026/10/3 +void .* jam$",
            Assert.Single(report, line => line.StartsWith("2026/10/3", StringComparison.Ordinal))
        );
        Assert.Single(report, line => line.StartsWith("2026/??/2 ", StringComparison.Ordinal));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Later_backup_of_the_first_cluster_is_refused_once_a_second_cluster_has_issued_numbers()
    {
        await using var member = await StartWithInvoicesAsync();
        var first = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        var second = await member.BackUpAsync();
        Directory.Delete(await member.RetireAsync(), recursive: true);

        (await member.RestoreAsync(first)).AssertFailedWithOneErrorLine(1, Refusal, Path.GetFileName(second));
        (await member.RestoreAsync($"{first} --export-newer a.json")).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/1"], "--voids a.json")).AssertSuccess();
        await NextAsync(member, "order-3");
        await member.BackUpAsync();
        var retired = await member.RetireAsync();

        (await member.RestoreAsync(first)).AssertFailedWithOneErrorLine(1, Refusal, "is newer");
        (await member.RestoreAsync($"{second} --export-newer b.json")).AssertFailedWithOneErrorLine(
            1,
            Refusal,
            "idempotency keys"
        );
        Directory.Delete(retired, recursive: true);
        (await member.RestoreAsync(second)).AssertFailedWithOneErrorLine(1, Refusal, "idempotency keys");
        (
            await member.RestoreAsync($"{second} --export-newer a.json --accept-key-conflicts")
        ).AssertFailedWithOneErrorLine(1, "'a.json' exists");
        (await member.RestoreAsync($"{second} --export-newer b.json --accept-key-conflicts")).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/3"], "--voids b.json")).AssertSuccess();

        Assert.Equal("2026/10/2", await NextAsync(member, "order-2"));
        Assert.Equal("2026/10/4", await NextAsync(member, "order-4"));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Recovery_checks_other_data_too_but_damaged_or_unused_data_never_blocks()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await NextAsync(member, "order-2");
        var original = await member.RetireAsync();
        var recover = $"cluster recover {original} --accept-data-loss --config ordo.json";

        // A cluster that never resumed has issued nothing.
        (await member.RunAsync(recover)).AssertSuccess();
        await member.StartMemberAsync();
        await member.RetireAsync();
        (await member.RunAsync(recover)).AssertSuccess();
        await member.StartMemberAsync();
        (await member.ResumeAsync(["inv,2026/10/2"])).AssertSuccess();
        await NextAsync(member, "order-3");
        var used = await member.RetireAsync();
        (await member.RunAsync(recover)).AssertFailedWithOneErrorLine(1, Refusal, used);

        foreach (var retired in Directory.GetDirectories(member.GetPath(""), "retired-*"))
        {
            await File.WriteAllTextAsync(Path.Combine(retired, MemberDirectory.IdentityFileName), "damage", Token);
        }

        var report = (await member.RestoreAsync(backup)).AssertSuccess();
        Assert.Equal(3, report.Count(line => line.Contains("cannot be read", StringComparison.Ordinal)));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Voids_of_a_running_cluster_are_repeated_and_a_protected_cluster_is_not_called_open()
    {
        await using var member = await StartWithInvoicesAsync();
        var backup = await member.BackUpAsync();
        await VoidAsync(member, "2026/10/1");
        await VoidAsync(member, await NextAsync(member, "order-2"));
        (await member.RunAsync("seq export-voids voids.json")).AssertSuccess();
        Directory.Delete(await member.RetireAsync(), recursive: true);
        (await member.RestoreAsync(backup)).AssertSuccess();
        await member.StartMemberAsync();

        Assert.Equal(1, (await member.RunAsync("seq export-voids voids.json")).ExitCode);
        Assert.Equal(1, (await member.RunAsync("seq resume --used voids.json --all --yes")).ExitCode);
        (await member.ResumeAsync(["inv,none"], "--voids voids.json")).AssertSuccess();
        Assert.Equal("2026/10/3", await NextAsync(member, "order-3"));

        var config = JsonNode.Parse(await File.ReadAllTextAsync(member.GetPath("ordo.json"), Token))!;
        config["access"] = new JsonObject { ["adminToken"] = OrdoToken.Generate() };
        await File.WriteAllTextAsync(member.GetPath("ordo.json"), config.ToJsonString(), Token);
        var report = string.Join('\n', (await member.RestoreAsync($"{backup} --data protected")).AssertSuccess());
        Assert.Contains("accept only the token", report, StringComparison.Ordinal);
    }

    private static async Task<RetiringMember> StartWithInvoicesAsync()
    {
        var member = await RetiringMember.StartAsync();
        await using var client = TestClient.Create(member.Http.ApiAddress);
        await client
            .GetSequence("inv")
            .CreateAsync(new() { Format = "{yyyy}/{MM}/{id}", Period = NumberPeriod.Year }, Token);
        await NextAsync(member, "order-1");
        return member;
    }

    private static async Task<string> NextAsync(RetiringMember member, string key)
    {
        await using var client = TestClient.Create(member.Http.ApiAddress);
        return (
            await client.GetSequence("inv").NextNumberAsync(new DateOnly(2026, 10, 1), key, cancellationToken: Token)
        ).Number;
    }

    private static async Task VoidAsync(RetiringMember member, string number)
    {
        await using var client = TestClient.Create(member.Http.ApiAddress);
        await client.GetSequence("inv").VoidNumberAsync(number, "jam", Token);
    }
}
