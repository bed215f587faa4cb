using Ordo.Protocol.V1;
using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of the tree.</summary>
internal static class TreeRoutes
{
    /// <summary>This is enough for the largest transaction if its data is in Base64.</summary>
    private const int MaxBodyBytes = 2 * 1024 * 1024;

    public static IEnumerable<RestRoute> All =>
        [
            // Clients and proxies may repeat a PUT, which would create a second sequential node.
            Route(Put, "/v1/nodes/{**path}", TreeOperations.Create, MaxBodyBytes) with
            {
                OmittedFields = ["sequential"],
            },
            new(Post, "/v1/nodes/{**path}", TreeOperations.Create, CreateSequentialAsync)
            {
                Name = "CreateSequentialNode",
                Description = "A ten-digit number is appended to the path. It increases with each child of the parent.",
                MaxJsonBytes = MaxBodyBytes,
                OmittedFields = ["sequential"],
            },
            Route(Get, "/v1/nodes/{**path}", TreeOperations.Get),
            Route(Patch, "/v1/nodes/{**path}", TreeOperations.Update, MaxBodyBytes),
            Route(Delete, "/v1/nodes/{**path}", TreeOperations.Delete),
            // Words such as "children" precede the path, because a node can have any name.
            Route(Get, "/v1/tree/children/{**path}", TreeOperations.ListChildren),
            Route(Get, "/v1/tree/subtree/{**path}", TreeOperations.GetSubtree),
            Route(Get, "/v1/tree/watch/{**path}", TreeOperations.Watch),
            Route(Put, "/v1/tree/acl/{**path}", TreeOperations.UpdateAcl, MaxBodyBytes),
            Route(Post, "/v1/tree/commit", TreeOperations.Commit, MaxBodyBytes),
        ];

    private static Task CreateSequentialAsync(RestCall call)
    {
        call.GetRequest<CreateNodeRequest>().Sequential = true;
        return call.RunAsync(TreeOperations.Create);
    }
}
