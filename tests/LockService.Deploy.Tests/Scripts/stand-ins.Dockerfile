# What the project relies on in the images that it names. containers.sh gives these their names.
FROM tests-debian AS sdk
ENV PATH=/usr/share/dotnet:/usr/bin:/bin DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

# The libraries that .NET needs, and a user. No shell, neither ICU nor time zones.
FROM tests-libraries AS runtime-deps
COPY passwd /etc/
ENV APP_UID=1654 ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true
USER 1654

FROM tests-debian AS zookeeper
RUN install -d -o 1000 -g 1000 /conf /data /datalog
COPY *.jar /opt/zookeeper/
COPY zookeeper-entrypoint.sh /docker-entrypoint.sh
ENTRYPOINT ["/docker-entrypoint.sh"]
