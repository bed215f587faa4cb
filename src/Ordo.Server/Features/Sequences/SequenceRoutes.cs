using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of sequences.</summary>
internal static class SequenceRoutes
{
    public static IEnumerable<RestRoute> All =>
        [
            Route(Get, "/v1/sequences", SequenceOperations.List),
            Route(Put, "/v1/sequences/{name}", SequenceOperations.Create),
            Route(Get, "/v1/sequences/{name}", SequenceOperations.Get),
            Route(Patch, "/v1/sequences/{name}", SequenceOperations.Update),
            Route(Delete, "/v1/sequences/{name}", SequenceOperations.Delete),
            Route(Post, "/v1/sequences/{name}/expire-keys", SequenceOperations.ExpireKeys),
            Route(Post, "/v1/sequences/{name}/next", SequenceOperations.Next),
            Route(Get, "/v1/sequences/{name}/keys/{**idempotencyKey}", SequenceOperations.GetIdempotencyKey),
            Route(Post, "/v1/sequences/{name}/advance", SequenceOperations.Advance),
            Route(Get, "/v1/sequences/{name}/advance/preview", SequenceOperations.PreviewAdvance),
            Route(Post, "/v1/sequences/{name}/resume", SequenceOperations.Resume),
            Route(Post, "/v1/sequences/{name}/resume/preview", SequenceOperations.PreviewResume),
            Route(Post, "/v1/cluster/resume-new-names", SequenceOperations.ResumeNewNames),
        ];
}
