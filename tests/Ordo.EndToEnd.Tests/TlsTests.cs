using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>A member that speaks TLS, and the verbs that speak it, too.</summary>
public sealed class TlsTests
{
    [Fact]
    public async Task The_verbs_speak_TLS_to_servers_named_so_and_trust_only_what_they_are_told_to()
    {
        using var folder = new TemporaryFolder();
        var port = MemberPorts.Base(1);
        SelfSigned.WriteTo(folder.Path);
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, "ordo.json"),
            $$"""
            {
              "cluster": { "members": [ { "id": 1, "address": "127.0.0.1", "apiPort": {{port}}, "peerPort": {{port
                + 2}}, "data": "data" } ] },
              "tls": { "certificate": "certificate.pem", "key": "key.pem" }
            }
            """,
            TestContext.Current.CancellationToken
        );
        await using var member = RunningProgram.Ordo(folder.Path, "serve", "--member", "1", "--bootstrap");
        await Until.TrueAsync("the member leads", () =>
            member.Errors.Any(line => line.Contains("Leader", StringComparison.Ordinal)) || member.Exited.IsCompleted
        );

        var secure = $"https://127.0.0.1:{port}";
        Assert.Equal(["1"], (await TrustingAsync("next", "orders", "--server", secure)).Succeeded());
        Assert.Contains(
            "orders",
            (await TrustingAsync("seq", "ls", "--server", secure)).Succeeded()[1],
            StringComparison.Ordinal
        );
        (await RunningProgram.RunOrdoAsync(folder.Path, "seq", "ls", "--server", secure)).SaysOnly(
            1,
            "certificate",
            "SSL_CERT_FILE"
        );
        (await RunningProgram.RunOrdoAsync(folder.Path, "next", "orders", "--server", secure)).SaysOnly(
            1,
            "certificate",
            "SSL_CERT_FILE"
        );

        Task<Finished> TrustingAsync(params IReadOnlyList<string> arguments) =>
            RunningProgram.RunAsync(
                folder.Path,
                Repository.Ordo,
                arguments,
                new Dictionary<string, string> { ["SSL_CERT_FILE"] = Path.Combine(folder.Path, "certificate.pem") }
            );
    }

    [Fact]
    public async Task The_certificate_of_a_revoked_user_stays_invalid_when_the_name_is_created_again()
    {
        const string token = "a-token-of-more-than-20";
        using var folder = new TemporaryFolder();
        var port = MemberPorts.Base(1);
        var peerPort = port + 2;
        await File.WriteAllTextAsync(
            folder["ordo.json"],
            $$"""
            {
              "cluster": { "members": [
                { "id": 1, "address": "127.0.0.1", "apiPort": {{port}}, "peerPort": {{peerPort}}, "data": "data" }
              ] },
              "tls": {
                "certificate": "ordo-certs/member.pem",
                "key": "ordo-certs/member.key",
                "authority": "ordo-certs/authority.pem"
              },
              "access": { "admin": "{{token}}" }
            }
            """,
            TestContext.Current.CancellationToken
        );
        var admin = EnvironmentWith(("ORDO_TOKEN", token));
        var shop = EnvironmentWith(
            ("ORDO_CERTIFICATE", folder["ordo-certs/shop.pem"]),
            ("ORDO_CERTIFICATE_KEY", folder["ordo-certs/shop.key"])
        );
        await RunAsync(admin, "certs", "dev");
        await RunAsync(admin, "certs", "dev", "--user", "shop");
        await using var member = RunningProgram.Ordo(folder.Path, "serve", "--member", "1", "--bootstrap");
        await Until.TrueAsync("the user is created", async () => (await GrantAsync()).ExitCode == 0);
        (await RunAsync(shop, "seq", "ls")).Succeeded();

        (await RunAsync(admin, "access", "revoke", "shop")).Succeeded();
        (await GrantAsync()).Succeeded();
        (await RunAsync(shop, "seq", "ls")).SaysOnly(1, "was revoked", "Issue a certificate");

        await RunAsync(admin, "certs", "dev", "--user", "shop");
        (await RunAsync(shop, "seq", "ls")).Succeeded();

        Task<Finished> GrantAsync() => RunAsync(admin, "access", "grant", "shop", "--read", "", "--keep-token");

        Task<Finished> RunAsync(Dictionary<string, string> environment, params IReadOnlyList<string> arguments) =>
            RunningProgram.RunAsync(folder.Path, Repository.Ordo, arguments, environment);

        Dictionary<string, string> EnvironmentWith(params (string Name, string Value)[] credentials) =>
            new(credentials.ToDictionary())
            {
                ["ORDO_SERVER"] = $"https://127.0.0.1:{port}",
                ["SSL_CERT_FILE"] = folder["ordo-certs/authority.pem"],
            };
    }
}
