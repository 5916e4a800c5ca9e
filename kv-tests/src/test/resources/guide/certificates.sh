openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
  -subj "/CN=replicas of orders" -keyout ca.key -out ca.pem
for host in kv-1.example.com kv-2.example.com kv-3.example.com; do
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
    -subj "/CN=$host" -keyout $host.key -out $host.csr
  echo "subjectAltName=DNS:$host" > $host.names    # IP:10.0.0.1 for an address
  openssl x509 -req -in $host.csr -CA ca.pem -CAkey ca.key -CAcreateserial \
    -days 365 -extfile $host.names -out $host.pem
done
