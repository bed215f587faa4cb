using System.Buffers;
using System.ComponentModel;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using TreeRules = Ordo.StateMachine.TreeRules;

namespace Ordo.Server.Http;

/// <summary>The routes that read, update and watch the tree.</summary>
/// <remarks>Words such as "children" precede the node's path in the URL, because a node can have any name.</remarks>
internal static class TreeEndpoints
{
    private const string NodesUrl = "/v1/tree/nodes";
    private const string NodeRoute = NodesUrl + "/{**path}";
    private const string DataContentType = "application/octet-stream";
    private const string VersionHeader = "Ordo-Version";

    /// <summary>This is enough for the largest transaction if its data is in Base64.</summary>
    private const int MaxTransactionBodyBytes = 2 * 1024 * 1024;

    private const string PathHelp =
        "The path of the node without the leading slash, such as app/config. It is empty for the root.";

    public static void Map(IEndpointRouteBuilder routes)
    {
        MapReads(routes);
        MapWrites(routes);
    }

    private static void MapReads(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet(NodeRoute, GetDataAsync)
            .Calls(TreeOperations.Get)
            .WithMetadata(ErrorTable.Get(OrdoErrorCode.NodeNotFound))
            .Produces<Stream>(contentType: DataContentType)
            .WithName("getNodeData")
            .WithSummary("Get the data of a node")
            .WithDescription(
                $"The response header {VersionHeader} has the node's version. To get all later changes, pass the "
                    + $"header {RestHeaders.Position} as `after` to /v1/tree/changes."
            );
        routes
            .MapGet("/v1/tree/stat/{**path}", GetStatAsync)
            .Calls(TreeOperations.Get)
            .WithMetadata(ErrorTable.Get(OrdoErrorCode.NodeNotFound))
            .WithName("getNodeStat")
            .WithSummary("Get the metadata of a node");
        routes
            .MapGet("/v1/tree/acl/{**path}", GetAclAsync)
            .Calls(TreeOperations.Get)
            .WithMetadata(ErrorTable.Get(OrdoErrorCode.NodeNotFound))
            .WithName("getNodeAcl")
            .WithSummary("Get the access control list (ACL) of a node");
        routes
            .MapGet("/v1/tree/children/{**path}", ListChildrenAsync)
            .Calls(TreeOperations.ListChildren)
            .WithName("listNodeChildren")
            .WithSummary("List the names of a node's children in ordinal order");
        routes
            .MapGet("/v1/tree/changes/{**path}", ReadChangesAsync)
            .Calls(TreeOperations.ReadChanges)
            .WithName("readTreeChanges")
            .WithSummary("Get the changes of a node or a subtree, or wait for the next change")
            .WithDescription("Repeat the request on any member, with the response's `position` as `after`.");
    }

    private static void MapWrites(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost(NodeRoute, CreateAsync)
            .Calls(TreeOperations.Update)
            .AcceptsRawBody()
            .Produces<NodeResponse>(StatusCodes.Status201Created)
            .WithName("createNode")
            .WithSummary("Create a node with the request body (up to 1 MiB) as its data")
            .WithDescription("The parent must exist.");
        routes
            .MapPut(NodeRoute, SetDataAsync)
            .Calls(TreeOperations.Update)
            .AcceptsRawBody()
            .WithName("setNodeData")
            .WithSummary("Replace the data of an existing node with the request body (up to 1 MiB)");
        routes
            .MapDelete(NodeRoute, DeleteAsync)
            .Calls(TreeOperations.Update)
            .WithName("deleteNode")
            .WithSummary("Delete a node that has no children");
        routes
            .MapPost("/v1/tree/transactions", CommitAsync)
            .Calls(TreeOperations.Update)
            .WithJsonBodyLimit(MaxTransactionBodyBytes)
            .WithName("commitTreeTransaction")
            .WithSummary("Execute operations as one transaction")
            .WithDescription("If an operation fails, none takes effect, and the response is that operation's error.");
    }

    private static async Task GetDataAsync([Description(PathHelp)] string? path, RestCall call)
    {
        var node = await FindNodeAsync(path, NodeScope.Node, call);
        if (node.IsError)
        {
            call.Response.WriteProblem(node.Error);
            return;
        }

        // Users choose the data, so a browser must never run it as a page or a script of the API's origin.
        call.Response.ContentType = DataContentType;
        call.Response.Headers.XContentTypeOptions = "nosniff";
        call.Response.Headers[VersionHeader] = $"{node.Value.Stat.Version}";
        call.Response.ContentLength = node.Value.Data.Length;
        call.Response.BodyWriter.Write(node.Value.Data.Span);
    }

    private static async Task<JsonResult<NodeResponse>> GetStatAsync(
        [Description(PathHelp)] string? path,
        RestCall call
    )
    {
        var node = await FindNodeAsync(path, NodeScope.Stat, call);
        return node.IsError
            ? new(node.Error)
            : new JsonResult<NodeResponse>(new NodeResponse(node.Value.Path, NodeStatResponse.From(node.Value.Stat)));
    }

    private static async Task<JsonResult<NodeAclResponse>> GetAclAsync(
        [Description(PathHelp)] string? path,
        RestCall call
    )
    {
        var node = await FindNodeAsync(path, NodeScope.Node, call);
        return node.IsError
            ? new(node.Error)
            : new JsonResult<NodeAclResponse>(new NodeAclResponse(node.Value.Acl.Select(AclEntryResponse.From)));
    }

    private static Task<JsonResult<NodeChildrenResponse>> ListChildrenAsync(
        [Description(PathHelp)] string? path,
        [Description("The last name of the previous page.")] string? after,
        [IntegerRange(1, RequestFields.MaxPageSize), Description("The size of the page. The default is 1,000.")]
            long? limit,
        RestCall call
    )
    {
        var request = new ListChildrenRequest
        {
            Path = GetNodePath(path, call),
            After = after ?? "",
            Limit = (uint)(limit ?? 0),
        };
        return call.RunAsync(TreeOperations.ListChildren, request, NodeChildrenResponse.From);
    }

    private static Task<JsonResult<TreeChangesResponse>> ReadChangesAsync(
        [Description(PathHelp)] string? path,
        [Description("The position of a read or of the previous response. Without it, `missed` is true.")] long? after,
        [Description("Whether to include the changes of all descendants. The default is false.")] bool? recursive,
        [Description("How long to wait for a change, such as 500ms or 30s, up to 1m.")] string? wait,
        RestCall call
    )
    {
        var request = new ReadChangesRequest
        {
            Path = GetNodePath(path, call),
            Recursive = recursive == true,
            WaitMs = DurationParameter.ParseMs(wait, TreeOperations.MaxWaitMs),
        };
        if (after is { } position)
        {
            request.After = (ulong)position;
        }

        call.MeasureRepliesWith(reply => ((ReadChangesReply)reply).Changes.Sum(NodeChangeResponse.EstimateBytes));
        return call.RunAsync(TreeOperations.ReadChanges, request, TreeChangesResponse.From);
    }

    private static async Task<IResult> CreateAsync(
        [Description(PathHelp)] string? path,
        [Description(TreeOperationBody.ModeHelp)] string? mode,
        [Description(TreeOperationBody.SequentialHelp)] bool? sequential,
        [IntegerRange(1, TreeRules.MaxTtlMs), Description(TreeOperationBody.TtlHelp)] long? ttlMs,
        [Description(TreeTransactionBody.LeaseHelp)] string? lease,
        SessionHeaders session,
        RestCall call
    )
    {
        var creation = new TreeOperationBody(
            "create",
            GetNodePath(path, call),
            Base64: await ReadDataAsync(path, call),
            Mode: mode,
            Sequential: sequential,
            TtlMs: ttlMs
        );
        var request = new TreeTransactionBody([creation], lease).ToRequest(session);
        return await call.RunAsync(TreeOperations.Update, request, reply =>
        {
            var node = NodeResponse.From(reply.Results[0]);
            call.ReportCreated(NodesUrl + string.Join('/', node.Path.Split('/').Select(Uri.EscapeDataString)));
            return node;
        });
    }

    private static async Task<JsonResult<NodeResponse>> SetDataAsync(
        [Description(PathHelp)] string? path,
        [IntegerRange(0, int.MaxValue), Description(TreeOperationBody.VersionHelp)] long? expectVersion,
        SessionHeaders session,
        RestCall call
    )
    {
        var data = await ReadDataAsync(path, call);
        var update = new TreeOperationBody("set", GetNodePath(path, call), Base64: data, ExpectVersion: expectVersion);
        var request = new TreeTransactionBody([update]).ToRequest(session);
        return await call.RunAsync(TreeOperations.Update, request, reply => NodeResponse.From(reply.Results[0]));
    }

    private static Task<NoContentResult> DeleteAsync(
        [Description(PathHelp)] string? path,
        [IntegerRange(0, int.MaxValue), Description(TreeOperationBody.VersionHelp)] long? expectVersion,
        SessionHeaders session,
        RestCall call
    )
    {
        var deletion = new TreeOperationBody("delete", GetNodePath(path, call), ExpectVersion: expectVersion);
        return call.RunAsync(TreeOperations.Update, new TreeTransactionBody([deletion]).ToRequest(session));
    }

    private static Task<JsonResult<TreeTransactionResponse>> CommitAsync(
        JsonBody<TreeTransactionBody> body,
        SessionHeaders session,
        RestCall call
    ) => call.RunAsync(TreeOperations.Update, body.Value.ToRequest(session), TreeTransactionResponse.From);

    /// <summary>Reads the request body, unless the user may not write the node.</summary>
    private static async Task<byte[]> ReadDataAsync(string? routeValue, RestCall call)
    {
        var caller = call.Request.HttpContext.GetCaller();
        if (await TreeAuthorization.AuthorizeWriteAsync(caller, GetNodePath(routeValue, call)) is { } denial)
        {
            throw new BindingException(denial);
        }

        return await RequestBody.ReadAsync(call.Request, TreeRules.MaxDataBytes);
    }

    /// <summary>Reads a node. It also sets the position header for a missing node, which a client can watch.</summary>
    private static async Task<OperationResult<NodeDescription>> FindNodeAsync(
        string? routeValue,
        NodeScope scope,
        RestCall call
    )
    {
        var path = GetNodePath(routeValue, call);
        var reply = await call.ExecuteAsync(TreeOperations.Get, new() { Path = path, Scope = scope });
        if (reply.IsError)
        {
            return reply.Error;
        }

        call.Response.Headers[RestHeaders.Position] = $"{reply.Value.Position}";
        return reply.Value.Nodes is [var node] ? node : TreeErrors.NodeNotFound(path);
    }

    private static string GetNodePath(string? routeValue, RestCall call) =>
        CatchAllParameter.Decode(call.Request, routeValue) is { } relativePath
            ? $"/{relativePath}"
            : throw BindingException.Invalid(
                "Invalid path in the URL. Percent-encode each name as UTF-8, and do not use the names '.' and '..'."
            );
}
