using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Operations;

namespace Ordo.Server.Access;

/// <summary>Creates the <see cref="Caller"/> of a REST or gRPC request from its bearer token or certificate.</summary>
/// <remarks>
/// <see cref="HttpContext.User"/> names the user that the credentials identify when the request arrives. No decision is
/// based on it, because a member may not know its users yet, and a user can be revoked while a request is in progress.
/// Authorization asks the <see cref="Caller"/>, which looks the user up again.
/// </remarks>
internal sealed class CallerAuthenticationHandler(Authenticator authenticator) : IAuthenticationHandler
{
    public const string SchemeName = "Ordo";

    private const string BearerPrefix = "Bearer ";

    private HttpContext _context = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public Task<AuthenticateResult> AuthenticateAsync()
    {
        var connection = _context.Connection;
        var caller = new Caller(
            authenticator,
            HashBearerToken(),
            connection.ClientCertificate,
            connection.RemoteIpAddress
        )
        {
            Api = _context.GetEndpoint()?.Metadata.GetMetadata<Operation>() is null ? "http" : "grpc",
        };
        _context.Features.Set(caller);
        if (caller.User is not { } user)
        {
            return Task.FromResult(AuthenticateResult.NoResult());
        }

        var identity = new ClaimsIdentity([new Claim(ClaimTypes.Name, user.Name)], SchemeName);
        return Task.FromResult(
            AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(identity), SchemeName))
        );
    }

    public Task ChallengeAsync(AuthenticationProperties? properties) =>
        DenialResultHandler.WriteAsync(_context, Caller.UnauthenticatedError);

    public Task ForbidAsync(AuthenticationProperties? properties) =>
        DenialResultHandler.WriteAsync(_context, DenialResultHandler.UndeclaredEndpointError);

    private byte[]? HashBearerToken()
    {
        var authorization = _context.Request.Headers.Authorization.ToString();
        return authorization.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            ? Authenticator.HashToken(authorization[BearerPrefix.Length..].Trim())
            : null;
    }
}
