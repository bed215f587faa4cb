using Microsoft.AspNetCore.Http;
using Ordo.Server.Http;

namespace Ordo.Server.Tests.Http;

public sealed class RequestBodyTests
{
    [Fact]
    public async Task A_complete_body_is_consumed()
    {
        var context = new DefaultHttpContext { Request = { Body = new MemoryStream([1, 2, 3]) } };

        var body = await RequestBody.ReadAsync(context.Request, maxBytes: 3);

        Assert.Equal([1, 2, 3], body);
        var rest = await context.Request.BodyReader.ReadAsync(TestContext.Current.CancellationToken);
        Assert.True(rest.Buffer.IsEmpty);
    }
}
