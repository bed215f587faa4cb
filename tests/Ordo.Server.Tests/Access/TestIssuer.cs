using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Ordo.Server.Tests.Access;

/// <summary>An OpenID Connect issuer that signs whatever a test asks for.</summary>
internal sealed class TestIssuer(TimeProvider clock) : IAsyncDisposable
{
    private WebApplication _app = null!;
    private int _requestCount;

    public string Url { get; private set; } = "";

    /// <summary>The only key that the issuer publishes.</summary>
    public ECDsaSecurityKey Key { get; set; } = CreateKey();

    /// <summary>The status of every response.</summary>
    public int StatusCode { get; set; } = 200;

    /// <summary>The issuer responds only once this task has completed.</summary>
    public Task Delay { get; set; } = Task.CompletedTask;

    public string? LastUserAgent { get; private set; }

    /// <summary>A document that the issuer serves instead of its key set, or null.</summary>
    public string? KeySet { get; set; }

    /// <summary>The response to a request without a token, or null to serve such a request.</summary>
    public (int Status, string Body)? Denial { get; set; }

    /// <summary>The server that the discovery document and every redirect point to, if it is another one.</summary>
    public string? OtherServerUrl { get; set; }

    /// <summary>The paths of the requests that had a token.</summary>
    public ConcurrentQueue<string> PathsWithToken { get; } = new();

    public int RequestCount => Volatile.Read(ref _requestCount);

    public static ECDsaSecurityKey CreateKey() =>
        new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid()}" };

    public static async Task<TestIssuer> StartAsync(TimeProvider clock, X509Certificate2? certificate = null)
    {
        var port = TestPortAllocator.AllocateTcp();
        var issuer = new TestIssuer(clock) { Url = $"{(certificate is null ? "http" : "https")}://127.0.0.1:{port}" };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, Secure));
        builder.Services.AddSingleton<IHostLifetime, NoopHostLifetime>();
        issuer._app = builder.Build();
        issuer._app.Run(issuer.RespondAsync);
        await issuer._app.StartAsync();
        return issuer;

        void Secure(ListenOptions listener)
        {
            if (certificate is not null)
            {
                listener.UseHttps(new HttpsConnectionAdapterOptions { ServerCertificate = certificate });
            }
        }
    }

    /// <summary>Returns the claims of a token for the subject ada and the audience ordo.</summary>
    public JsonObject CreateClaims(int lifetimeSeconds = 3600) =>
        new()
        {
            ["iss"] = Url,
            ["aud"] = "ordo",
            ["sub"] = "ada",
            ["exp"] = clock.GetUtcNow().ToUnixTimeSeconds() + lifetimeSeconds,
        };

    public string Sign(
        Action<JsonObject>? edit = null,
        int lifetimeSeconds = 3600,
        SigningCredentials? credentials = null
    )
    {
        var claims = CreateClaims(lifetimeSeconds);
        edit?.Invoke(claims);
        return new JsonWebTokenHandler().CreateToken(claims.ToJsonString(), credentials ?? new(Key, "ES256"));
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task RespondAsync(HttpContext context)
    {
        Interlocked.Increment(ref _requestCount);
        LastUserAgent = context.Request.Headers.UserAgent;
        await Delay;
        context.Response.Headers.Location = OtherServerUrl;
        if (context.Request.Headers.Authorization.Count > 0)
        {
            PathsWithToken.Enqueue($"{context.Request.Path}");
        }
        else if (Denial is { } denial)
        {
            context.Response.StatusCode = denial.Status;
            await context.Response.WriteAsync(denial.Body);
            return;
        }

        context.Response.StatusCode = StatusCode;
        var point = Key.ECDsa.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64UrlEncoder.Encode(point.X), Base64UrlEncoder.Encode(point.Y));
        await context.Response.WriteAsync(
            context.Request.Path == "/keys"
                ? KeySet ?? $$"""{"keys":[{"kty":"EC","crv":"P-256","kid":"{{Key.KeyId}}","x":"{{x}}","y":"{{y}}"}]}"""
                : $$"""{"issuer":"{{Url}}","jwks_uri":"{{OtherServerUrl ?? Url}}/keys"}"""
        );
    }
}
