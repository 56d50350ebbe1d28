namespace LockService.Api.Problems;

/// <summary>Finds the route that the sender of a wrong path may have meant: with <c>/v1</c> in front, or with a letter or two changed.</summary>
internal static class NearestRoute
{
    private const string Version = "v1";

    /// <summary>Letters that may be wrong in all.</summary>
    private const int MostWrong = 3;

    /// <summary>Longer paths are no slips of the pen.</summary>
    private const int MaxLength = 300;

    /// <returns>The route's pattern; null if none is near.</returns>
    internal static string? Find(HttpContext context)
    {
        string path = context.Request.Path.Value!;
        if (path.Length > MaxLength)
        {
            return null;
        }

        string[] parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        string[] wanted = parts is [Version, ..] ? parts : [Version, .. parts];
        (string? Route, int Wrong) nearest = (null, MostWrong + 1);
        foreach (
            RouteEndpoint endpoint in context.RequestServices.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        )
        {
            if (
                endpoint.RoutePattern.RawText is { } route
                && route.TrimStart('/').Split('/') is [Version, ..] names
                && names.Length == wanted.Length
            )
            {
                int wrong = names.Zip(wanted).Sum(pair => pair.First.StartsWith('{') ? 0 : Distance(pair.First, pair.Second));
                nearest = wrong < nearest.Wrong ? (route, wrong) : nearest;
            }
        }

        return nearest.Route;
    }

    /// <summary>How many letters have to be added, removed or replaced (Wagner and Fischer, 1974).</summary>
    private static int Distance(string one, string other)
    {
        int[] row = [.. Enumerable.Range(0, other.Length + 1)];
        for (int i = 1; i <= one.Length; i++)
        {
            (int before, row[0]) = (row[0], i);
            for (int j = 1; j <= other.Length; j++)
            {
                (before, row[j]) = (row[j], Math.Min(Math.Min(row[j], row[j - 1]) + 1, before + (one[i - 1] == other[j - 1] ? 0 : 1)));
            }
        }

        return row[^1];
    }
}
