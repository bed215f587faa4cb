using System.Net;
using Ordo.Server.Access;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Access;

internal static class TestUsers
{
    /// <summary>
    /// Creates a user who has <paramref name="permission"/> on every sequence and topic. Returns the user's
    /// authorization header.
    /// </summary>
    public static async Task<(string, string)> CreateUserAndGetAuthHeaderAsync(
        TestApiClient api,
        string user,
        string permission,
        params (string, string)[] headers
    )
    {
        var token = $"token-of-{user}";
        var header = ("Authorization", $"Bearer {token}");
        var hash = Convert.ToHexString(Authenticator.HashToken(token));
        var body = $$"""{"tokenSha256":"{{hash}}","permissions":{ "{{permission}}":[""] } }""";
        var response = await api.PutAsync($"/v1/users/{user}", body, headers.Length > 0 ? headers : [header]);
        Assert.True(response.Status == HttpStatusCode.Created, response.BodyText);
        return header;
    }
}
