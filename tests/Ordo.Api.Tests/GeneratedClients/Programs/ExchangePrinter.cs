using System.Text.Json;

/// <summary>Prints one line for each response, which the test compares with the OpenAPI document.</summary>
internal sealed class ExchangePrinter() : DelegatingHandler(new SocketsHttpHandler())
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken token)
    {
        var response = await base.SendAsync(request, token);
        var contentType = response.Content.Headers.ContentType?.MediaType;
        var exchange = new
        {
            request.Method.Method,
            Path = request.RequestUri.AbsolutePath,
            Status = (int)response.StatusCode,
            ContentType = contentType,
            Json = contentType?.EndsWith("json") == true ? await response.Content.ReadAsStringAsync(token) : null,
        };
        Console.WriteLine(JsonSerializer.Serialize(exchange));
        return response;
    }
}
