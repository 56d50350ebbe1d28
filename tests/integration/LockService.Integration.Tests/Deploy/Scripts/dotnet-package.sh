# Follows the installation page in a new project, and runs the first example of the package's README.
# The commands change NuGet's settings and cache, so they get a home directory of their own.
mkdir -p home/.nuget project
cp -r ~/.nuget/NuGet home/.nuget
export CLONE=$PWD/clone HOME=$PWD/home DOTNET_CLI_HOME=$PWD/home NUGET_PACKAGES=$PWD/packages
copy_repository "$CLONE"

cd project || exit
cat > Program.csproj << END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
END
eval "$(example installation.md 'The NuGet package')"
awk 'inside && /^```/ { exit } inside; /^```csharp/ { inside = 1 }' "$NUGET_PACKAGES/lockservice.client/$VERSION/README.md" > Program.cs

export LOCKSERVICE_URL=http://127.0.0.1:$PORT
$AS_USER "$SERVICE" --urls "$LOCKSERVICE_URL" --LockService:Store=memory &
eventually curl -fsS "$LOCKSERVICE_URL/readyz"
dotnet run | tee printed
grep -Pzq '^Holding the lock with fencing token \d+\.\nOrder 1\nEnqueued \S+\n$' printed
prints '"held":false' curl -fsS "$LOCKSERVICE_URL/v1/locks/report"
