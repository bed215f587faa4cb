using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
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

    public string Url { get; } = $"http://127.0.0.1:{TestPortAllocator.AllocateTcp()}";

    /// <summary>The only key that the issuer publishes.</summary>
    public ECDsaSecurityKey Key { get; set; } = CreateKey();

    public bool IsDown { get; set; }

    /// <summary>A document that the issuer serves instead of its key set, or null.</summary>
    public string? BrokenKeySet { get; set; }

    public int RequestCount => Volatile.Read(ref _requestCount);

    public static ECDsaSecurityKey CreateKey() =>
        new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid()}" };

    public static async Task<TestIssuer> StartAsync(TimeProvider clock)
    {
        var issuer = new TestIssuer(clock);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls(issuer.Url);
        builder.Services.AddSingleton<IHostLifetime, NoopHostLifetime>();
        issuer._app = builder.Build();
        issuer._app.Run(issuer.RespondAsync);
        await issuer._app.StartAsync();
        return issuer;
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

    private Task RespondAsync(HttpContext context)
    {
        Interlocked.Increment(ref _requestCount);
        context.Response.StatusCode = IsDown ? 503 : 200;
        var point = Key.ECDsa.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64UrlEncoder.Encode(point.X), Base64UrlEncoder.Encode(point.Y));
        return context.Response.WriteAsync(
            context.Request.Path == "/keys"
                ? BrokenKeySet
                    ?? $$"""{"keys":[{"kty":"EC","crv":"P-256","kid":"{{Key.KeyId}}","x":"{{x}}","y":"{{y}}"}]}"""
                : $$"""{"issuer":"{{Url}}","jwks_uri":"{{Url}}/keys"}"""
        );
    }
}
