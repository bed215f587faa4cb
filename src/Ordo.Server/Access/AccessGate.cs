using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Node.Hosting;
using Ordo.Server.Rest;
using Ordo.State;

namespace Ordo.Server.Access;

/// <summary>
/// Lets requests in by the rights of who sends them. While the cluster has no users, all may do everything.
/// </summary>
/// <remarks>Who somebody is, a token says or a certificate of the cluster's authority. Every path needs somebody who is
/// known, unless it says that it is open; what it needs besides stands at the route, and else in the command
/// (<see cref="Needs"/>).</remarks>
/// <param name="firstAdmin">The token of the first admin of a new cluster; empty for none.</param>
internal sealed class AccessGate(MemberHost host, string firstAdmin, TimeSpan deadline)
{
    private const string Scheme = "Bearer ";
    private const string GrpcType = "application/grpc";
    private const string CommonName = "2.5.4.3"; // RFC 4519, §2.3.

    private readonly IReadOnlyList<AccessUser> _first = firstAdmin.Length == 0 ? [] : [FirstAdmin(firstAdmin)];

    private volatile bool _isSure;

    public static AccessUser FirstAdmin(string token) =>
        new("admin", DigestOf(token), [new AccessRule(Right.Admin, "")]);

    public static byte[] DigestOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    public void Use(IApplicationBuilder web) =>
        web.Use(
            async (context, next) =>
            {
                var caller = new Caller(
                    this,
                    context.Request.Headers.Authorization.ToString(),
                    NameIn(context.Connection.ClientCertificate)
                );
                context.Features.Set(caller);
                if (
                    context.GetEndpoint() is { } endpoint
                    && (await WaitForUsersAsync(context.Request, endpoint) ?? Refuse(context.Request, endpoint, caller))
                        is { } problem
                )
                {
                    WriteDenial(
                        context.Response,
                        context.Request.ContentType?.StartsWith(GrpcType, StringComparison.Ordinal) == true,
                        problem
                    );
                    return;
                }

                await next(context);
            }
        );

    /// <summary>
    /// A member that has just started may not know yet that there are users: strangers would pass. A barrier shows it.
    /// </summary>
    private async ValueTask<Problem?> WaitForUsersAsync(HttpRequest request, Endpoint endpoint)
    {
        // Of gRPC only what describes the cluster is answered without a leader.
        var isGrpc =
            request.Path.Value?.StartsWith("/ordo.v1.", StringComparison.OrdinalIgnoreCase) == true
            && request.Path != "/ordo.v1.Cluster/Describe";
        if (
            _isSure
            || host.Users.Count > 0
            || (_first.Count == 0 && !host.MayHaveUsers)
            || !(isGrpc || NeedOf(request, endpoint) is { IsOpen: false, Right: > Right.None })
            || (
                HttpMethods.IsGet(request.Method)
                && request.Query["read"] == "local"
                && NeedOf(request, endpoint).Right < Right.Admin
            )
        )
        {
            return null;
        }

        var outcome = await host.ReadAsync(_ => true, local: false, deadline);
        _isSure |= outcome.Failure is null;
        return outcome.Failure is { } failure ? MemberFace.Of(failure) : null;
    }

    /// <summary>Why somebody may not do something; null when he may.</summary>
    public static Problem? Refuse(HttpContext context, Right right, string name) =>
        CallerOf(context).Refuse(right, name);

    public static Caller CallerOf(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    private static Problem? Refuse(HttpRequest request, Endpoint endpoint, Caller caller)
    {
        var need = NeedOf(request, endpoint);
        return need.IsOpen
            ? null
            : caller.Refuse(need.Right, need.OnEverything ? "" : request.RouteValues["name"] as string ?? "");
    }

    private static Need NeedOf(HttpRequest request, Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<Need>()
        ?? new Need(HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method) ? Right.Read : Right.Admin);

    /// <summary>The common name of a certificate, and nothing that stands in for it.</summary>
    private static string? NameIn(X509Certificate2? certificate)
    {
        var names = certificate
            ?.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
            .Select(part => part.GetSingleElementValue())
            .ToList();
        return names is [var name] ? name : null;
    }

    public static void WriteDenial(HttpResponse response, bool isGrpc, Problem problem)
    {
        if (!isGrpc)
        {
            response.Headers.WWWAuthenticate = problem.Status == StatusCodes.Status401Unauthorized ? "Bearer" : default;
            problem.Write(response);
            return;
        }

        response.ContentType = GrpcType; // An answer that is over with its headers.
        response.Headers["grpc-status"] = problem.Status switch
        {
            StatusCodes.Status401Unauthorized => "16",
            StatusCodes.Status403Forbidden => "7",
            StatusCodes.Status503ServiceUnavailable => "14",
            _ => "4",
        };
        response.Headers["grpc-message"] = Uri.EscapeDataString(problem.Detail);
        response.Headers["ordo-reason"] = problem.Code;
    }

    private IReadOnlyList<AccessUser> Current() => host.Users is { Count: > 0 } users ? users : _first;

    /// <summary>
    /// Who sends a request or a stream, as far as shown. What he may do changes with the order, also under way.
    /// </summary>
    internal sealed class Caller(AccessGate gate, string authorization, string? certified)
    {
        private readonly byte[]? _digest = authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? DigestOf(authorization[Scheme.Length..].Trim())
            : null;
        private IReadOnlyList<AccessUser> _seen = [];
        private AccessUser? _user;

        public static Problem Unknown { get; } =
            new(
                StatusCodes.Status401Unauthorized,
                "unknown-user",
                "This cluster wants to know who asks: send a token (Authorization: Bearer …, ORDO_TOKEN for the verbs), or show a certificate."
            );

        public Problem? Refuse(Right right, string name)
        {
            var users = gate.Current();
            if (users.Count == 0)
            {
                return null;
            }

            if (!ReferenceEquals(users, _seen))
            {
                _user = _digest is { } digest
                    ? users.FirstOrDefault(user => CryptographicOperations.FixedTimeEquals(user.Digest.Span, digest))
                    : users.FirstOrDefault(user => user.Name == certified);
                _seen = users;
            }

            return _user is null ? Unknown
                : _user.May(right, name) ? null
                : new Problem(
                    StatusCodes.Status403Forbidden,
                    "forbidden",
                    $"The user '{_user.Name}' has no right to {(right == Right.Admin ? "change" : right == Right.Take ? "take or publish" : "read")} {(name.Length == 0 ? "everything, which this needs" : $"'{name}'")}."
                );
        }
    }
}

/// <summary>
/// What a path needs when its method does not say it: GET needs the right to read, all others that of an admin.
/// </summary>
/// <param name="OnEverything">Whether it is needed on all names, whatever the path names.</param>
internal sealed record Need(Right Right, bool OnEverything = false, bool IsOpen = false);

/// <summary>Says what is needed, at routes and of commands.</summary>
internal static class Needs
{
    public static TBuilder NeedsRight<TBuilder>(this TBuilder route, Right right, bool onEverything = false)
        where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new Need(right, onEverything));

    /// <summary>Everybody may ask, known or not.</summary>
    public static TBuilder IsOpen<TBuilder>(this TBuilder route)
        where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new Need(Right.None, IsOpen: true));

    /// <summary>What a command needs, and on which name.</summary>
    public static (Right Right, string Name) Of(Command command) =>
        command switch
        {
            NextCommand next => (Right.Take, next.Name),
            IssueCommand or VoidNumberCommand => (Right.Take, ((RegisterCommand)command).Name),
            RegisterCommand register => (Right.Admin, register.Name),
            PublishCommand or CheckpointPartCommand or SealCheckpointCommand => (
                Right.Take,
                ((TopicCommand)command).Topic
            ),
            MoveReaderCommand move => (Right.Read, move.Topic),
            OpenSessionCommand or CloseSessionCommand => (Right.None, ""),
            CreateSequenceCommand create => (Right.Admin, create.Name),
            RemoveSequenceCommand remove => (Right.Admin, remove.Name),
            SetKeyRetentionCommand set => (Right.Admin, set.Name),
            TopicCommand topic => (Right.Admin, topic.Topic),
            _ => (Right.Admin, ""),
        };
}
